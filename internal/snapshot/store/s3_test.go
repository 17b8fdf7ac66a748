package store

import (
	"net/http"
	"strings"
	"testing"
)

// TestAnswersOfOtherServersStayOutOfErrors: if the endpoint is not an S3 store, its answer may be confidential. So the text must
// stay out of the error, which others can read in the status of the EtcdSnapshot.
func TestAnswersOfOtherServersStayOutOfErrors(t *testing.T) {
	for _, status := range []int{http.StatusBadRequest, http.StatusNotImplemented} { // other codes are retried for a long time
		page := func(w http.ResponseWriter, _ *http.Request) { answer(w, status, "<html>balance: 7 million</html>") }
		err := newTestStore(t, page).Write(t.Context(), Mark{UID: ownUID}, nil, newData("data"))
		if err == nil || strings.Contains(err.Error(), "million") || !strings.Contains(err.Error(), http.StatusText(status)) {
			t.Errorf("%d: %v", status, err)
		}
	}
}
