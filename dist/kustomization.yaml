# Installs the operator from a Git URL, with the image of the release that the tag belongs to. "make tag" sets that image.
#
#   kubectl kustomize "URL_OF_THIS_REPOSITORY//dist?ref=v1.0.0" | kubectl apply --server-side -f -
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [install.yaml]
configurations: [kustomize-references.yaml]
images:
- name: localhost/etcd-operator
  newName: localhost/etcd-operator
  newTag: dev
