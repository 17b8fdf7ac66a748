package pki

import (
	"bytes"
	"encoding/pem"
	"strings"
)

// This file is about programs that read a Secret themselves, such as etcd. They need plain PEM, with the leaf first.

// PlainForm describes what etcd reads, for messages.
const PlainForm = "plain PEM (ASCII, no byte order mark, no indentation, a line break after each block, the leaf first)"

// PlainPEM returns the blocks of a file that etcd finds.
func PlainPEM(text []byte) []byte { return plainBlocks(text, func(block) bool { return true }) }

// PlainBundle is like PlainPEM, but accepts a missing line break between two CAs. Clusters run with such files.
func PlainBundle(text []byte) []byte {
	return PlainPEM(bytes.ReplaceAll(text, []byte("-----"+blockStart), []byte("-----\n"+blockStart)))
}

// PlainData returns the part of a TLS Secret that is plain PEM.
func PlainData(data map[string][]byte) map[string][]byte {
	return map[string][]byte{
		ChainEntry: PlainPEM(data[ChainEntry]), PrivateKeyEntry: PlainPEM(data[PrivateKeyEntry]), BundleEntry: PlainBundle(data[BundleEntry]),
	}
}

// Converted returns the entries from which etcd would not get what m has. m was parsed from data.
func (m Material) Converted(data map[string][]byte) (entries []string) {
	isCertificate := func(b block) bool { return b.kind == certificateBlock }
	if !bytes.Equal(plainBlocks(data[ChainEntry], isCertificate), encode(m.Chain)) {
		entries = append(entries, ChainEntry)
	}
	if m.key != nil && !startsWithUsableKey(data[PrivateKeyEntry]) {
		entries = append(entries, PrivateKeyEntry)
	}
	if bytes.Equal(data[BundleEntry], m.Bundle.PEM()) {
		return entries
	}
	plain := readFile(plainBlocks(data[BundleEntry], isCertificate))
	for _, ca := range m.Bundle.certificates {
		if !plain.has(block{der: ca.Raw}) {
			return append(entries, BundleEntry)
		}
	}
	return entries
}

// startsWithUsableKey reports whether etcd can read the first key of a file. It tries no other.
func startsWithUsableKey(text []byte) bool {
	for p, rest := pem.Decode(text); p != nil; p, rest = pem.Decode(rest) {
		if strings.HasSuffix(p.Type, keyBlock) {
			return block{kind: p.Type}.isKey() && !strings.Contains(p.Headers["Proc-Type"], "ENCRYPTED")
		}
	}
	return false
}

func plainBlocks(text []byte, keep func(block) bool) (plain []byte) {
	for p, rest := pem.Decode(text); p != nil; p, rest = pem.Decode(rest) {
		if keep(block{kind: p.Type}) {
			plain = append(plain, pem.EncodeToMemory(&pem.Block{Type: p.Type, Bytes: p.Bytes})...)
		}
	}
	return plain
}
