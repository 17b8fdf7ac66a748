package launcher

import (
	"os"
	"os/exec"
	"path/filepath"
)

// FindProgram returns usual, unless the image has a program of that name only in another directory of the PATH.
func FindProgram(usual string) string {
	for _, name := range []string{usual, filepath.Base(usual)} {
		if found, err := exec.LookPath(name); err == nil {
			return found
		}
	}
	return usual
}

// restoreTool returns the path of etcdutl, given that of etcd.
func restoreTool(etcd string) string {
	return FindProgram(filepath.Join(filepath.Dir(etcd), "etcdutl"))
}

// MissingToolMessage is the termination message after ReportsMissingTool. It begins like RestartMessage, so the exit is not a crash.
const MissingToolMessage = "the operator has restarted etcd to report that the image lacks etcdutl"

// ReportsMissingTool returns true once in each Pod whose image lacks etcdutl. The container then exits before it touches the volume, and
// the kubelet restarts it at once. Only an exit puts a message into the Pod's status, and an init container would delay good images too.
func (l Launcher) ReportsMissingTool(program string) bool {
	if _, err := exec.LookPath(restoreTool(program)); err == nil || filepath.Base(program) != "etcd" {
		return false
	}
	return os.Mkdir(filepath.Join(l.StateDir, "no-etcdutl"), 0o700) == nil
}
