package textfile

import (
	"os"
	"testing"

	. "github.com/onsi/gomega"
)

func TestStdinCanBeReadTwice(t *testing.T) {
	g, stdin := NewWithT(t), os.Stdin
	from, to, err := os.Pipe()
	g.Expect(err).To(Succeed())
	os.Stdin = from
	t.Cleanup(func() { os.Stdin = stdin })
	g.Expect(to.WriteString("text")).To(Equal(4))
	g.Expect(to.Close()).To(Succeed())
	for range 2 {
		g.Expect(Read("-", MaxBytes)).To(BeEquivalentTo("text"))
	}
}
