package ui

import (
	"strings"

	"github.com/cozystack/etcd-operator/internal/cmd/printable"
)

// Column is a column of a table. If the page is too narrow, the columns with the highest priority number are dropped
// first. Columns with 0 are never dropped.
type Column struct {
	Head     string
	Right    bool // align to the right, for numbers
	Priority int
}

// Cell is a text in a table, with its style.
type Cell struct {
	Text  string
	Paint Paint
}

// Table is a table that fits itself to the width of a page.
type Table struct {
	Columns []Column
	rows    [][]Cell
	Fold    bool // wrap the last column instead of truncating it
}

const (
	gap           = 2  // spaces between columns
	minLastColumn = 24 // the narrowest useful width of the last column
)

// Add adds a row, with a cell for each column.
func (t *Table) Add(row ...Cell) {
	cells := make([]Cell, len(row))
	for i, c := range row {
		cells[i] = Cell{printable.Line(c.Text), c.Paint}
	}
	t.rows = append(t.rows, cells)
}

// Render renders the table. On a narrow page, the last column becomes narrower first; if that is not enough, other
// columns are dropped. With -o wide, nothing is dropped, as in kubectl.
func (t *Table) Render(p Page) string {
	if p.Wide {
		p.Width = 0
	}
	widths := t.widths()
	for p.Width > 0 && missingWidth(widths, p) > 0 && t.dropOptionalColumn() {
		widths = t.widths()
	}
	if over := totalWidth(widths) - p.Width; p.Width > 0 && over > 0 {
		last := len(widths) - 1
		widths[last] = max(widths[last]-over, minLastColumn)
	}
	var out strings.Builder
	heads := make([]Cell, len(t.Columns))
	for i, c := range t.Columns {
		heads[i] = Cell{c.Head, Bold}
	}
	t.line(&out, p, widths, heads)
	for _, row := range t.rows {
		t.line(&out, p, widths, row)
	}
	return out.String()
}

func (t *Table) line(to *strings.Builder, p Page, widths []int, row []Cell) {
	var out strings.Builder
	var below []string
	for i, c := range row {
		text := Truncate(c.Text, widths[i])
		if t.Fold && i == len(row)-1 {
			lines := Wrap(c.Text, widths[i])
			text = lines[0]
			below = lines[1:]
		}
		padding := strings.Repeat(" ", max(widths[i]-Width(text), 0))
		switch {
		case t.Columns[i].Right:
			out.WriteString(padding + p.Paint(text, c.Paint))
		case i == len(row)-1:
			out.WriteString(p.Paint(text, c.Paint))
		default:
			out.WriteString(p.Paint(text, c.Paint) + padding)
		}
		if i < len(row)-1 {
			out.WriteString(strings.Repeat(" ", gap))
		}
	}
	to.WriteString(strings.TrimRight(out.String(), " ") + "\n")
	for _, text := range below {
		to.WriteString(strings.Repeat(" ", totalWidth(widths)-widths[len(widths)-1]) + text + "\n")
	}
}

func (t *Table) widths() []int {
	widths := make([]int, len(t.Columns))
	for i, c := range t.Columns {
		widths[i] = Width(c.Head)
		for _, row := range t.rows {
			widths[i] = max(widths[i], Width(row[i].Text))
		}
	}
	return widths
}

// missingWidth returns how many characters wider than the page the table is, even with the narrowest last column.
func missingWidth(widths []int, p Page) int {
	last := widths[len(widths)-1]
	return totalWidth(widths) - last + min(last, minLastColumn) - p.Width
}

func totalWidth(widths []int) int {
	sum := gap * (len(widths) - 1)
	for _, w := range widths {
		sum += w
	}
	return sum
}

// dropOptionalColumn removes the column with the highest priority number. It returns false if no column can be removed.
func (t *Table) dropOptionalColumn() bool {
	at := 0
	for i, c := range t.Columns {
		if c.Priority > t.Columns[at].Priority {
			at = i
		}
	}
	if t.Columns[at].Priority == 0 {
		return false
	}
	t.RemoveColumn(at)
	return true
}

// RemoveColumn removes the column with this index, and its cell in each row.
func (t *Table) RemoveColumn(at int) {
	t.Columns = append(t.Columns[:at:at], t.Columns[at+1:]...)
	for i, row := range t.rows {
		t.rows[i] = append(row[:at:at], row[at+1:]...)
	}
}
