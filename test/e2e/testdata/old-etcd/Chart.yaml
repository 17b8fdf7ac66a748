apiVersion: v2
name: old-etcd
description: An etcd to be joined. It is shaped like a release of the Bitnami chart or, with certificates, of kamaji-etcd.
version: 1.0.0
