package controlplane

import (
	"github.com/cozystack/etcd-operator/test/testbed/internal/layout"
	"github.com/cozystack/etcd-operator/test/testbed/internal/network"
)

// The emulators of Azure Blob Storage and Google Cloud Storage keep their data in memory.
const (
	azure    = "azure"
	azureURL = "http://" + network.HostIP + ":10000"
	gcs      = "gcs"
	gcsURL   = "http://" + network.HostIP + ":4443"
	// azureAccount is the name of the storage account, and its key: the same word in base64.
	azureAccount = "AZURITE_ACCOUNTS=testbed:dGVzdGJlZA=="
)

func azureArgs(l layout.Layout) []string {
	return []string{
		l.Bin("azurite/node_modules/azurite/dist/src/blob/main.js"), "--blobHost", network.HostIP, "--blobPort", "10000",
		"--inMemoryPersistence", "--disableTelemetry", "--skipApiVersionCheck", "--silent",
	}
}

func gcsArgs(layout.Layout) []string {
	return []string{"-scheme=http", "-host=" + network.HostIP, "-port=4443", "-external-url=" + gcsURL, "-backend=memory", "-log-level=warn"}
}
