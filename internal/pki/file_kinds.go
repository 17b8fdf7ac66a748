package pki

import (
	"bytes"
	"crypto/x509"
	"encoding/asn1"
	"fmt"
	"strings"
)

// Kinds of blocks. Those in upper case are PEM types.
const (
	corruptBlock      = ""
	certificateBlock  = "CERTIFICATE"
	trustedBlock      = "TRUSTED CERTIFICATE"
	requestBlock      = "CERTIFICATE REQUEST"
	keyBlock          = "PRIVATE KEY"
	encryptedKeyBlock = "ENCRYPTED PRIVATE KEY"
	sshKeyBlock       = "OPENSSH PRIVATE KEY"
	publicKeyBlock    = "PUBLIC KEY"
	parametersBlock   = "EC PARAMETERS" // repeats the curve of the key after it
	pkcs7Block        = "PKCS7"
	binaryPKCS7       = "p7b"
	binaryPKCS12      = "pfx"
	javaKeystore      = "jks"
)

// unusableKinds says what a block is, and how to get a certificate or key instead.
var unusableKinds = map[string]string{
	corruptBlock:      "incomplete or corrupt",
	requestBlock:      "a certificate signing request (CSR): use the certificate that the CA issued for it",
	publicKeyBlock:    "a public key",
	encryptedKeyBlock: `a key that is encrypted: decrypt it with "openssl pkey -in FILE"`,
	sshKeyBlock:       `an OpenSSH key: if it is RSA or ECDSA, convert a copy with "ssh-keygen -p -N '' -m PKCS8 -f FILE"`,
	pkcs7Block:        `PKCS #7: convert it with "openssl pkcs7 -print_certs -in FILE"`,
	binaryPKCS7:       `PKCS #7: convert it with "openssl pkcs7 -print_certs -inform DER -in FILE"`,
	binaryPKCS12:      `PKCS #12 (PFX): convert it with "openssl pkcs12 -nodes -in FILE", and add -cacerts -nokeys to get only the CAs`,
	javaKeystore:      `a Java keystore: convert it to PKCS #12 first, with "keytool -importkeystore -srckeystore FILE -destkeystore new.p12"`,
}

func (b block) isCertificate() bool {
	return b.kind == certificateBlock || b.kind == trustedBlock || b.kind == "X509 CERTIFICATE"
}

func (b block) isKey() bool {
	return strings.HasSuffix(b.kind, keyBlock) && unusableKinds[b.kind] == ""
}

// unexpected describes a block that does not belong into its file. It never quotes the content.
func (b block) unexpected() error {
	what, known := unusableKinds[strings.TrimPrefix(b.kind, "NEW ")] // as Windows and Java write a CSR
	switch {
	case b.isCertificate():
		what = "a certificate"
	case b.isKey():
		what = "a private key"
	case !known:
		kind, _, _ := strings.Cut(b.kind, "-")
		what = fmt.Sprintf("of the type %.40q", kind)
	}
	return fmt.Errorf("block %d is %s", b.number, what)
}

// containerKind recognizes a binary format by the identifier in its first bytes. Package asn1 cannot parse those that are BER.
func containerKind(data []byte) string {
	const pkcs = "\x2a\x86\x48\x86\xf7\x0d\x01" // 1.2.840.113549.1
	switch head := string(data[:min(len(data), 28)]); {
	case strings.HasPrefix(head, "\xfe\xed\xfe\xed"):
		return javaKeystore
	case strings.Contains(head, pkcs+"\x07\x01"):
		return binaryPKCS12
	case strings.Contains(head, pkcs+"\x07\x02"):
		return binaryPKCS7
	case strings.Contains(head, pkcs+"\x05"), strings.Contains(head, pkcs+"\x0c\x01"):
		return encryptedKeyBlock
	}
	return corruptBlock
}

// sequenceKind returns the PEM type that a DER value would have.
func sequenceKind(value asn1.RawValue) string {
	if bytes.HasPrefix(value.Bytes, []byte{asn1.TagInteger, 1}) { // the version
		return keyBlock
	}
	if _, err := x509.ParseCertificateRequest(value.FullBytes); err == nil {
		return requestBlock
	}
	if _, err := x509.ParsePKIXPublicKey(value.FullBytes); err == nil {
		return publicKeyBlock
	}
	return certificateBlock
}
