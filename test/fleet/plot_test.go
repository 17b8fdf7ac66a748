//go:build bench

package fleet

import (
	"encoding/json"
	"fmt"
	"html"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const allResults = "../../.testbed/fleet"

// cost is what the operator needs at rest.
type cost struct {
	Clusters         int
	Megabytes, Cores float64
}

type series struct {
	name, color string
	costs       []cost
}

func saveCosts(folder string, costs []cost) error {
	text, err := json.Marshal(costs)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(folder, "costs.json"), text, 0o644)
}

// TestPlot draws the last run of each variant into fleet.svg.
func TestPlot(t *testing.T) {
	w := &world{T: t}
	colors := []string{"#d55e00", "#0072b2", "#009e73", "#cc79a7", "#e69f00", "#56b4e9"}
	files, err := filepath.Glob(allResults + "/*/costs.json")
	if err != nil || len(files) == 0 {
		t.Fatalf("there are no results: %v", err)
	}
	var svg strings.Builder
	fmt.Fprintf(&svg, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 800 %d" font-family="sans-serif" font-size="13">
<title>Memory and CPU of the operator at rest, by the number of clusters</title>
<rect width="100%%" height="100%%" fill="white"/>
`, 300+20*len(files))
	var all []series
	for i, file := range files {
		s := series{name: filepath.Base(filepath.Dir(file)), color: colors[i%len(colors)]}
		text, err := os.ReadFile(file)
		w.must(err)
		w.must(json.Unmarshal(text, &s.costs))
		fmt.Fprintf(&svg, "<text x='60' y='%d' fill='%s'>● %s</text>\n", 305+20*i, s.color, html.EscapeString(s.name))
		all = append(all, s)
	}
	drawPanel(&svg, 60, "Memory in MB", all, func(c cost) float64 { return c.Megabytes })
	drawPanel(&svg, 460, "CPU in cores", all, func(c cost) float64 { return c.Cores })
	w.must(os.WriteFile(allResults+"/fleet.svg", []byte(svg.String()+"</svg>\n"), 0o644))
}

func drawPanel(svg *strings.Builder, left int, title string, all []series, value func(cost) float64) {
	const width, height, ticks = 310, 200, 4
	var stepX, stepY float64
	for _, s := range all {
		for _, c := range s.costs {
			stepX, stepY = max(stepX, roundUp(float64(c.Clusters)/ticks)), max(stepY, roundUp(value(c)/ticks))
		}
	}
	fmt.Fprintf(svg, "<g transform='translate(%d 240)'>\n<text y='-215' font-weight='bold'>%s</text>\n", left, title)
	fmt.Fprintf(svg, "<text x='%d' y='38' text-anchor='middle'>clusters</text>\n", width/2)
	for i := range ticks + 1 {
		fmt.Fprintf(svg, "<path d='M0 %dh%d' stroke='#ddd'/>", -i*height/ticks, width)
		fmt.Fprintf(svg, "<text x='-8' y='%d' text-anchor='end'>%.6g</text>", 4-i*height/ticks, float64(i)*stepY)
		fmt.Fprintf(svg, "<text x='%d' y='20' text-anchor='middle'>%.6g</text>\n", i*width/ticks, float64(i)*stepX)
	}
	for _, s := range all {
		var points []string
		for _, c := range s.costs {
			x, y := float64(c.Clusters)/stepX*width/ticks, -value(c)/stepY*height/ticks
			fmt.Fprintf(svg, "<circle cx='%.1f' cy='%.1f' r='4' fill='%s'/>", x, y, s.color)
			points = append(points, fmt.Sprintf("%.1f,%.1f", x, y))
		}
		fmt.Fprintf(svg, "<polyline points='%s' fill='none' stroke='%s' stroke-width='2'/>\n", strings.Join(points, " "), s.color)
	}
	svg.WriteString("</g>\n")
}

// roundUp returns the next number such as 100, 150 or 200.
func roundUp(x float64) float64 {
	unit := math.Pow(10, math.Floor(math.Log10(x))) / 2
	return math.Ceil(x/unit) * unit
}
