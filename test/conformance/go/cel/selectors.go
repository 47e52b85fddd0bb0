package main

import devices "k8s.io/dynamic-resource-allocation/cel"

// estimateSelectors returns the estimated cost of each device selector, or nil for one that does not compile.
func estimateSelectors(selectors []string) []*uint64 {
	costs := make([]*uint64, len(selectors))
	for i, selector := range selectors {
		costs[i] = estimateSelector(selector)
	}
	return costs
}

func estimateSelector(selector string) *uint64 {
	// cel-go panics on some expressions.
	defer func() { _ = recover() }()
	compiler := devices.GetCompiler(devices.Features{EnableConsumableCapacity: true})
	if result := compiler.CompileCELExpression(selector, devices.Options{}); result.Error == nil {
		return &result.MaxCost
	}
	return nil
}
