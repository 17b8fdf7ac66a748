// Fluxapply applies a file again and again, as Flux does for a Kustomization with "force". End-to-end tests run it beside their clusters.
// It prints each change and each refusal.
package main

import (
	"bytes"
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/fluxcd/cli-utils/pkg/kstatus/polling"
	"github.com/fluxcd/pkg/ssa"
	"github.com/fluxcd/pkg/ssa/normalize"
	"github.com/fluxcd/pkg/ssa/utils"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: fluxapply KUBECONFIG FILE")
	}
	config, err := clientcmd.BuildConfigFromFlags("", os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	config.QPS = -1
	kube, err := client.New(config, client.Options{})
	if err != nil {
		log.Fatal(err)
	}
	poller := polling.NewStatusPoller(kube, kube.RESTMapper(), polling.Options{})
	flux := ssa.NewResourceManager(kube, poller, ssa.Owner{Field: "kustomize-controller", Group: "kustomize.toolkit.fluxcd.io"})
	for range time.Tick(2 * time.Second) {
		if err := apply(flux, os.Args[2]); err != nil {
			fmt.Println("refused:", err)
		}
	}
}

func apply(flux *ssa.ResourceManager, file string) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	objects, err := utils.ReadObjects(bytes.NewReader(text))
	if err == nil {
		err = normalize.UnstructuredList(objects)
	}
	if err != nil {
		return err
	}
	options := ssa.DefaultApplyOptions()
	options.Force = true
	options.Cleanup.FieldManagers = []ssa.FieldManager{ // Flux undoes the edits of kubectl and its plugins
		{Name: "kubectl", OperationType: metav1.ManagedFieldsOperationApply},
		{Name: "kubectl", OperationType: metav1.ManagedFieldsOperationUpdate},
	}
	changes, err := flux.ApplyAll(context.Background(), objects, options)
	if err != nil {
		return err
	}
	for _, change := range changes.Entries {
		if change.Action != ssa.UnchangedAction {
			fmt.Println(change.String())
		}
	}
	return nil
}
