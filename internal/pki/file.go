package pki

import (
	"bytes"
	"crypto/x509"
	"encoding/asn1"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"regexp"
	"strings"

	"github.com/cozystack/etcd-operator/internal/textfile"
)

// This file splits a file into its certificates, keys and other blocks. pem.Decode alone skips what it cannot read, without an error.

const blockStart = "-----BEGIN "

// block is a PEM block, or a value in a binary file.
type block struct {
	number     int    // from 1
	kind       string // the PEM type, or one of the kinds in file_kinds.go
	der        []byte
	startsLine bool // its BEGIN marker does, or directly follows an END marker
	plain      bool // it needed no conversion
}

// file is a file of certificates or keys.
type file struct {
	blocks  []block
	skipped []string // describes each part that is not used
}

func (f *file) skip(problem error) { f.skipped = append(f.skipped, problem.Error()) }

// lacks returns the error for a file without a certificate or key. It says what the file has instead.
func (f *file) lacks(what string) error {
	if len(f.skipped) == 0 {
		return fmt.Errorf("%w: it holds no %s", ErrUnparsable, what)
	}
	return fmt.Errorf("%w: it holds no %s: %s", ErrUnparsable, what, firstNames(f.skipped))
}

// warning names the skipped parts, or is empty. Like the errors, it continues a sentence that starts with the file's name.
func (f *file) warning() string {
	if len(f.skipped) == 0 {
		return ""
	}
	return "is used only in part: " + firstNames(f.skipped)
}

// readFile reads PEM or DER, also if it is encoded in base64 again.
func readFile(data []byte) *file {
	if bytes.Contains(data, []byte(blockStart)) {
		return readPEM(string(data))
	}
	text := string(textfile.Decode(data))
	if strings.Contains(text, blockStart) {
		return readPEM(text)
	}
	if inner, ok := decodeBase64(text); ok {
		return readFile(inner)
	}
	return readDER(data)
}

// whitespace removes spaces and line breaks, also those that are escaped as in JSON.
var whitespace = strings.NewReplacer(" ", "", "\t", "", "\n", "", "\r", "", "\u00a0", "", `\n`, "", `\r`, "")

func decodeBase64(text string) ([]byte, bool) {
	data, err := base64.StdEncoding.DecodeString(whitespace.Replace(text))
	return data, err == nil && len(data) > 0
}

func readPEM(text string) *file {
	f := &file{}
	parts := strings.Split(text, blockStart)
	f.checkOutside(parts[0], "before", 1)
	for i, part := range parts[1:] {
		before := parts[i]
		if strings.HasSuffix(strings.TrimRight(before, " \t"), "#") {
			f.skip(fmt.Errorf("block %d is commented out", i+1))
			continue
		}
		b, rest := decodeBlock(part)
		b.number = i + 1
		b.startsLine = before == "" || strings.HasSuffix(before, "\n") || strings.HasSuffix(before, "-----")
		b.plain = b.plain && b.startsLine
		f.blocks = append(f.blocks, b)
		f.checkOutside(rest, "after", b.number)
	}
	return f
}

// checkOutside reports text between blocks that is more than a comment: the end of a block, or a file in UTF-16, DER or base64.
func (f *file) checkOutside(text, where string, number int) {
	for _, sign := range []string{"---END", "-\x00-\x00", "\x30\x82", "LS0tLS1", "MII"} {
		if strings.Contains(text, sign) {
			f.skip(fmt.Errorf("the data %s block %d has no BEGIN line, or another encoding", where, number))
			return
		}
	}
}

// looseBlock matches what follows blockStart, wherever the line breaks are.
var looseBlock = regexp.MustCompile(`(?s)^([A-Z0-9 ]+)-----(.*?)-----END ([A-Z0-9 ]+)-----`)

// decodeBlock decodes what follows blockStart.
func decodeBlock(text string) (b block, rest string) {
	if p, after := pem.Decode([]byte(blockStart + text)); p != nil {
		if strings.Contains(p.Headers["Proc-Type"], "ENCRYPTED") {
			p.Type = encryptedKeyBlock
		}
		return block{kind: p.Type, der: p.Bytes, plain: true}, string(after)
	}
	match := looseBlock.FindStringSubmatch(text)
	if match == nil || match[1] != match[3] {
		return block{kind: corruptBlock}, ""
	}
	kind, body := match[1], match[2]
	der, ok := decodeBase64(body)
	switch {
	case strings.Contains(body, ",ENCRYPTED"):
		kind = encryptedKeyBlock
	case !ok:
		kind = corruptBlock
	}
	return block{kind: kind, der: der}, text[len(match[0]):]
}

func readDER(data []byte) *file {
	f := &file{}
	for len(bytes.TrimSpace(data)) > 0 && len(f.blocks) <= maxCertificates {
		b := block{number: len(f.blocks) + 1, kind: containerKind(data)}
		var value asn1.RawValue
		rest, err := asn1.Unmarshal(data, &value)
		switch {
		case b.kind != corruptBlock:
		case err == nil && value.Tag == asn1.TagSequence:
			b.kind = sequenceKind(value)
			b.der = value.FullBytes
		case b.number == 1:
			return f // not DER at all
		}
		f.blocks = append(f.blocks, b)
		data = rest
	}
	return f
}

// certificate parses the block. If it is no certificate, the error says what it is.
func (b block) certificate() (*x509.Certificate, error) {
	if !b.isCertificate() {
		return nil, b.unexpected()
	}
	der := b.der
	if b.kind == trustedBlock { // OpenSSL appends its trust settings
		var value asn1.RawValue
		settings, _ := asn1.Unmarshal(der, &value) // parseCertificate reports the error
		if rejectsUsages(settings) {
			return nil, fmt.Errorf(`block %d is marked as distrusted: remove it, or remove the mark with "openssl x509 -in FILE"`, b.number)
		}
		der = value.FullBytes
	}
	c, err := parseCertificate(der)
	if err != nil {
		return nil, fmt.Errorf("certificate %d: %w", b.number, err)
	}
	return c, nil
}

// rejectsUsages reports whether OpenSSL's trust settings forbid a usage. etcd would trust the CA for all of them.
func rejectsUsages(der []byte) bool {
	var settings struct {
		Trust  []asn1.ObjectIdentifier `asn1:"optional"`
		Reject []asn1.ObjectIdentifier `asn1:"optional,tag:0"`
	}
	_, err := asn1.Unmarshal(der, &settings)
	return err == nil && len(settings.Reject) > 0
}
