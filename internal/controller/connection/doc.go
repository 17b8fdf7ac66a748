// Package connection writes the ConfigMap <cluster>-connection, which clients read to connect to a cluster. It contains the addresses of
// the voters and the CAs to trust. A cluster gets it once it has formed.
//
// The certificate controller updates the CAs, because clients need a new CA before members present certificates that it signed. This
// package only writes the first CAs, and removes them when TLS is off.
package connection
