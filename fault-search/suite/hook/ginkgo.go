package hook

import (
	"encoding/json"
	"flag"
	"fmt"
	"strings"
	"testing"

	ginkgo "github.com/onsi/ginkgo/v2"
)

// Prints the start and the result of each spec, in the style of -test.v=test2json.
func init() {
	if keelsonLagFile == "" {
		return
	}
	// Ginkgo rejects -test.parallel on the command line, but the package may have plain tests too.
	testing.Init()
	if err := flag.Lookup("test.parallel").Value.Set("1"); err != nil {
		panic(err)
	}
	ginkgo.ReportBeforeEach(func(report ginkgo.SpecReport) {
		group := report.FullText()
		if report.IsInOrderedContainer {
			group = report.ContainerHierarchyTexts[0]
		}
		names, _ := json.Marshal([]string{report.FullText(), group}) // Strings always encode.
		fmt.Printf("\x16=== SPEC %s\n", names)
	})
	ginkgo.ReportAfterEach(func(report ginkgo.SpecReport) {
		// A further attempt gets no faults, so only the first counts.
		if !report.Failed() && len(report.AdditionalFailures) > 0 {
			report.State = report.AdditionalFailures[0].State
			report.Failure = report.AdditionalFailures[0].Failure
		}
		if report.Failed() {
			reason := fmt.Sprintf("%s: %s %s", report.FailureLocation(), report.FailureMessage(), report.Failure.ForwardedPanic)
			for _, line := range strings.Split(reason, "\n") {
				fmt.Printf("\x16=== WHY %s\n", line)
			}
		}
		fmt.Printf("\x16=== END %s\n", report.State)
	})
}
