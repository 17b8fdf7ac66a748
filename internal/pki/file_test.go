package pki

import (
	"bytes"
	"crypto/tls"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// companyFiles returns a leaf, its two CAs and its key in plain PEM.
func companyFiles(t *testing.T) (leaf, issuing, root, key string) {
	r := certificateForm{name: "root", ca: true}.make(t, nil)
	i := certificateForm{name: "issuing", ca: true}.make(t, &r)
	l := certificateForm{name: "leaf", dns: []string{"a"}}.make(t, &i)
	text := func(c issued) string { return string(pemOf("CERTIFICATE", c.Raw)) }
	return text(l), text(i), text(r), string(pkcs8(t, l.key))
}

func entries(chain, key, cas string) map[string][]byte {
	return map[string][]byte{ChainEntry: []byte(chain), PrivateKeyEntry: []byte(key), BundleEntry: []byte(cas)}
}

func asUTF16(ascii string) string {
	return "\xff\xfe" + strings.Join(strings.Split(ascii, ""), "\x00") + "\x00"
}

func asBase64(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) + "\n" }

func asDER(text string) (der string) {
	for b, rest := pem.Decode([]byte(text)); b != nil; b, rest = pem.Decode(rest) {
		der += string(b.Bytes)
	}
	return der
}

func TestEveryFormGivesTheSameSecret(t *testing.T) {
	leaf, issuing, root, key := companyFiles(t)
	_, _, other, _ := companyFiles(t)
	cas, err := ParseBundle([]byte(root + other))
	must(t, err)
	want := entries(leaf+issuing+root, key, string(cas.PEM()))
	replace := func(pairs ...string) func(string) string { return strings.NewReplacer(pairs...).Replace }
	for name, form := range map[string]func(string) string{
		"plain":            replace(),
		"byte order marks": replace("-----BEGIN", "\ufeff-----BEGIN"),
		"comments":         replace("-----BEGIN", "# a comment\nBag Attributes\n-----BEGIN"),
		"CRLF":             replace("\n", "\r\n"),
		"CR":               replace("\n", "\r"),
		"indented":         replace("\n", "\n  "),
		"folded":           replace("\n", " "),
		"no line breaks":   replace("\n", ""),
		"joined":           replace("-\n-", "--"),
		"trusted":          replace("CERTIFICATE", "TRUSTED CERTIFICATE"),
		"JSON":             func(s string) string { return fmt.Sprintf("%q", s) },
		"UTF-16":           asUTF16,
		"DER":              asDER,
		"base64":           asBase64,
		"no markers":       func(s string) string { return asBase64(asDER(s)) },
		"base64 of UTF-16": func(s string) string { return asBase64(asUTF16(s)) },
	} {
		t.Run(name, func(t *testing.T) {
			whole := issuing + key + leaf + root
			for i, files := range [][2]string{{leaf + issuing + root, key}, {root + issuing + leaf, key}, {whole, whole}, {whole, ""}} {
				data := entries(form(files[0]), form(files[1]), form(root+other))
				if files[1] == "" {
					delete(data, PrivateKeyEntry)
				}
				m, err := Check("it", data, Need{Names: []string{"a"}, Now: noon})
				must(t, err)
				if got, _ := m.Data(m.Bundle); !maps.EqualFunc(got, want, bytes.Equal) || len(m.Warnings) > 0 {
					t.Errorf("layout %d: the copy differs, or there are warnings: %q", i, m.Warnings)
				}
				pair, _ := tls.X509KeyPair(data[ChainEntry], data[PrivateKeyEntry])
				if converted := m.Converted(data); (len(converted) == 0) != (len(pair.Certificate) == 3) {
					t.Errorf("layout %d: %q need a conversion, and etcd reads %d certificates", i, converted, len(pair.Certificate))
				}
			}
		})
	}
}

func TestSkippedPartsAreNamedAndChangeNothing(t *testing.T) {
	leaf, issuing, root, key := companyFiles(t)
	_, _, other, otherKey := companyFiles(t)
	chain, torn := leaf+root+issuing, other[:100]+"\n"
	for _, c := range []struct{ chain, key, cas, want string }{
		{chain + torn, key, root, "tls.crt is used only in part: block 4 is incomplete"},
		{chain + otherKey, key, root, "block 4 is a private key"},
		{chain, key + otherKey, root, "tls.key is used only in part: block 2 is a private key"},
		{chain, "\ufeff" + otherKey + key, root, "block 1 is a private key"},
		{chain, key + other, root, "block 2 is a certificate"},
		{chain, key, "# " + other + root, "ca.crt is used only in part: block 1 is commented out"},
		{chain, key, " " + torn + root, "block 1 is incomplete"},
		{chain, key, other[1:] + root, "data before block 1"},
		{chain, key, root + asUTF16(other), "data after block 1"},
		{chain, key, root + asDER(other), "data after block 1"},
		{chain, key, root + asBase64(other), "data after block 1"},
	} {
		m, err := ParsePair("it", entries(c.chain, c.key, c.cas))
		must(t, err)
		got, _ := m.Data(m.Bundle)
		if !maps.EqualFunc(got, entries(chain, key, root), bytes.Equal) || !strings.Contains(fmt.Sprint(m.Warnings), c.want) {
			t.Errorf("the copy differs, or %q lacks %q", m.Warnings, c.want)
		}
	}
}

func TestErrorsNameTheCause(t *testing.T) {
	leaf, issuing, root, key := companyFiles(t)
	for end, data := range map[string]map[string][]byte{
		"it is swapped with tls.key":            entries(key, leaf, root),
		"block 2 is incomplete or corrupt":      entries(leaf+issuing[:100], key, root),
		"block 1 is a private key":              entries(leaf, key, key),
		"the key of the certificate in tls.crt": entries(issuing+leaf, string(pkcs8(t, ecKey(t))), root),
	} {
		if _, err := Check("it", data, Need{Names: []string{"a"}, Now: noon}); !strings.HasSuffix(fmt.Sprint(err), end) {
			t.Errorf("got %v, want %q at its end", err, end)
		}
	}
}

// The files come from the real programs. If an error has a command, its result must be readable.
func TestOtherFormatsAreNamedAndTheAdviceWorks(t *testing.T) {
	leaf, _, root, key := companyFiles(t)
	for _, c := range []struct{ entry, create, want string }{
		{BundleEntry, "openssl x509 -in tls.crt -addtrust serverAuth -setalias a", "<nil>"},
		{BundleEntry, "openssl x509 -in tls.crt -addreject clientAuth", "distrusted"},
		{BundleEntry, "openssl crl2pkcs7 -nocrl -certfile tls.crt", "PKCS #7"},
		{ChainEntry, "openssl crl2pkcs7 -nocrl -certfile tls.crt -outform DER", "PKCS #7"},
		{ChainEntry, "openssl pkcs12 -export -in tls.crt -inkey tls.key -passout pass:word", "PKCS #12"},
		{ChainEntry, "openssl req -new -key tls.key -subj /CN=a -newhdr", "CSR"},
		{ChainEntry, "openssl req -new -key tls.key -subj /CN=a -outform DER", "CSR"},
		{PrivateKeyEntry, "openssl pkcs12 -export -in tls.crt -inkey tls.key -passout pass:word", "PKCS #12"},
		{PrivateKeyEntry, "openssl pkey -in tls.key -pubout -outform DER", "a public key"},
		{PrivateKeyEntry, "openssl ec -in tls.key -aes256 -passout pass:word", "encrypted"},
		{PrivateKeyEntry, "openssl pkcs8 -topk8 -in tls.key -outform DER -passout pass:word", "encrypted"},
		{PrivateKeyEntry, "ssh-keygen -q -t ecdsa -N '' -f ssh && cat ssh", "OpenSSH"},
	} {
		t.Run(c.want, func(t *testing.T) {
			if _, err := exec.LookPath(strings.Fields(c.create)[0]); err != nil {
				t.Skip(err)
			}
			dir, data := t.TempDir(), entries(leaf, key, root)
			parseOutput := func(command string) (err error) {
				for name, entry := range map[string]string{ChainEntry: ChainEntry, PrivateKeyEntry: PrivateKeyEntry, "FILE": c.entry} {
					must(t, os.WriteFile(filepath.Join(dir, name), data[entry], 0o600))
				}
				shell := exec.Command("sh", "-c", command)
				shell.Dir = dir
				data[c.entry], err = shell.Output()
				must(t, err)
				_, err = Parse(data)
				return err
			}
			message := fmt.Sprint(parseOutput(c.create))
			if !strings.Contains(message, c.want) {
				t.Fatal(message)
			}
			switch advice := regexp.MustCompile(`with "(.*?)"`).FindStringSubmatch(message); {
			case slices.Contains([]string{"<nil>", "CSR", "a public key"}, c.want):
			case c.want == "OpenSSH":
				must(t, parseOutput(advice[1]+" && cat FILE"))
			case strings.Contains(c.create, "-passout"):
				must(t, parseOutput(advice[1]+" -passin pass:word"))
			default:
				must(t, parseOutput(advice[1]))
			}
		})
	}
}
