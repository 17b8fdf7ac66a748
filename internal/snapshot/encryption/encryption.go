// Package encryption encrypts snapshots and segments with age, so that the standard age CLI can decrypt them.
package encryption

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"filippo.io/age"

	"github.com/cozystack/etcd-operator/internal/textfile"
)

// Suffix ends the name of an encrypted object.
const Suffix = ".age"

var (
	// ErrNoKey: the data may be intact, but none of the keys opens it.
	ErrNoKey = errors.New("the data is encrypted, and its private key is missing")
	// ErrPlain: the data may be intact, but the location accepts only encrypted data.
	ErrPlain = errors.New("the data is not encrypted, and the location has requireEncryption")
	// ErrMisnamed: the object has the suffix of encrypted data, but is not encrypted.
	ErrMisnamed = errors.New("the name ends in " + Suffix + ", but the data is not encrypted")
	// ErrBadKey: the text is not an age key. The message never contains the text.
	ErrBadKey = errors.New("invalid age key")
)

// Keys are private keys. The first one is for new data. The zero value has none, and reads only unencrypted data.
type Keys struct {
	private []age.Identity
	public  []PublicKey
}

// PublicKey is an age public key, such as age1ql3z…. The empty key disables encryption.
type PublicKey string

// ParseKeys reads the output of age-keygen, or several such outputs in a row. It also accepts them as editors on Windows save them.
func ParseKeys(file []byte) (Keys, error) {
	text := padding.ReplaceAll(textfile.Decode(file), nil)
	private, err := age.ParseIdentities(bytes.NewReader(text))
	if err != nil { // its message may quote a part of a key
		return Keys{}, fmt.Errorf("%w: use the output of age-keygen: it needs a private key, and each line must be a comment "+
			"or a complete private key (AGE-SECRET-KEY-…), not a public key (age1…)", ErrBadKey)
	}
	keys := Keys{private: private}
	for _, key := range private {
		switch key := key.(type) {
		case *age.HybridIdentity: // post-quantum, which age-keygen makes from version 1.4 on
			keys.public = append(keys.public, PublicKey(key.Recipient().String()))
		case *age.X25519Identity:
			keys.public = append(keys.public, PublicKey(key.Recipient().String()))
		default:
			return Keys{}, fmt.Errorf("%w: the type %T is not supported", ErrBadKey, key)
		}
	}
	return keys, nil
}

// padding matches the invisible characters around a line. age refuses them, but stored keys may have them.
var padding = regexp.MustCompile("(?m)^[ \t\ufeff]+|[ \t\ufeff]+$")

// Current returns the key for new data.
func (k Keys) Current() PublicKey {
	if len(k.public) == 0 {
		return ""
	}
	return k.public[0]
}

// Has reports whether one of the keys has this name.
func (k Keys) Has(name KeyName) bool {
	return slices.ContainsFunc(k.public, func(p PublicKey) bool { return p.Name() == name })
}

// Names returns the names of all keys.
func (k Keys) Names() (names []string) {
	for _, p := range k.public {
		names = append(names, string(p.Name()))
	}
	return names
}

// KeyName identifies a key in object names and in a status. It is the public key, truncated to the length of an X25519 key.
type KeyName string

// Name returns the name of the key. A whole post-quantum key has almost 2,000 characters.
func (p PublicKey) Name() KeyName {
	const classicLength = 62
	return KeyName(p[:min(len(p), classicLength)])
}

// Encrypt returns an encrypting writer. Close flushes the last chunk, but does not close the underlying writer.
func (p PublicKey) Encrypt(to io.Writer) (io.WriteCloser, error) {
	if p == "" {
		return plainWriter{to}, nil
	}
	recipients, err := age.ParseRecipients(strings.NewReader(string(p))) //nolint:staticcheck // many users have classic keys
	if err != nil {
		return nil, fmt.Errorf("%w: the public key is incomplete or mistyped", ErrBadKey)
	}
	return age.Encrypt(to, recipients...)
}

type plainWriter struct{ io.Writer }

func (plainWriter) Close() error { return nil }

const intro = "age-encryption.org/"

// IsEncrypted reports whether the data begins with the age header.
func IsEncrypted(from *bufio.Reader) bool {
	first, _ := from.Peek(len(intro))
	return string(first) == intro
}

// Admit returns an error if data is unencrypted although its name or isRequired demands encryption. It consumes nothing.
func Admit(name string, stored *bufio.Reader, isRequired bool) error {
	switch _, err := stored.Peek(len(intro)); {
	case err != nil && !errors.Is(err, io.EOF): // a broken connection says nothing about the data
		return err
	case IsEncrypted(stored):
		return nil
	case strings.HasSuffix(name, Suffix):
		return ErrMisnamed
	case isRequired:
		return ErrPlain
	}
	return nil
}

// Decrypt returns the plaintext, and the key that matched. Unencrypted data passes through, because an archive may predate its first key.
// The reader returns an error if the data was truncated or modified.
func (k Keys) Decrypt(from io.Reader) (plain io.Reader, opener PublicKey, err error) {
	stored := bufio.NewReader(from)
	if !IsEncrypted(stored) {
		return stored, "", nil
	}
	search := &keySearch{keys: k}
	plain, err = age.Decrypt(stored, search)
	switch {
	case errors.As(err, new(*age.NoIdentityMatchError)):
		return nil, "", ErrNoKey
	case err != nil:
		return nil, "", fmt.Errorf("decrypt: %w", err)
	}
	return plain, search.found, nil
}

// keySearch tries all keys, and records the one that fits.
type keySearch struct {
	keys  Keys
	found PublicKey
}

// Unwrap implements age.Identity.
func (s *keySearch) Unwrap(header []*age.Stanza) ([]byte, error) {
	for i, key := range s.keys.private {
		if fileKey, err := key.Unwrap(header); !errors.Is(err, age.ErrIncorrectIdentity) {
			s.found = s.keys.public[i]
			return fileKey, err
		}
	}
	return nil, age.ErrIncorrectIdentity
}
