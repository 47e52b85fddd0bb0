// Command allocator runs the device allocator of kube-scheduler for the claims of one Pod, on each node of a cluster.
package main

import (
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	draapi "k8s.io/dynamic-resource-allocation/api"
	"k8s.io/dynamic-resource-allocation/cel"
	"k8s.io/dynamic-resource-allocation/structured"

	"keelson.test/conformance/internal/jsonlines"
)

type cluster struct {
	Features structured.Features
	Nodes    []*corev1.Node
	Classes  classes
	Slices   []*resourcev1.ResourceSlice
	// Allocated are the claims of other Pods.
	Allocated []*resourcev1.ResourceClaim
	Claims    []*resourcev1.ResourceClaim
}

// outcome is empty if the claims do not fit the node.
type outcome struct {
	Allocations []resourcev1.AllocationResult `json:"allocations,omitempty"`
	Error       string                        `json:"error,omitempty"`
	// IsFatal is set for an error that ends the attempt on all nodes.
	IsFatal bool `json:"isFatal,omitempty"`
}

type classes []*resourcev1.DeviceClass

func (all classes) List() ([]*resourcev1.DeviceClass, error) { return all, nil }

func (all classes) Get(name string) (*resourcev1.DeviceClass, error) {
	for _, class := range all {
		if class.Name == name {
			return class, nil
		}
	}
	return nil, fmt.Errorf("no class %s", name)
}

func main() { jsonlines.Serve(allocate) }

func allocate(in cluster) ([]outcome, error) {
	published := make([]*draapi.ResourceSlice, len(in.Slices))
	for i, slice := range in.Slices {
		published[i] = &draapi.ResourceSlice{}
		if err := draapi.Convert_v1_ResourceSlice_To_api_ResourceSlice(slice, published[i], nil); err != nil {
			return nil, err
		}
	}
	var allocations []*resourcev1.AllocationResult
	for _, claim := range in.Allocated {
		allocations = append(allocations, claim.Status.Allocation)
	}
	var state structured.AllocatedState
	structured.AddToAllocatedState(&state, slices.Values(allocations), in.Features)

	ctx := context.Background()
	outcomes := make([]outcome, len(in.Nodes))
	for i, node := range in.Nodes {
		// An allocator caches counters, so with a shared one a result would depend on the order of the nodes.
		allocator, err := structured.NewAllocator(ctx, in.Features, state, in.Classes, published, cacheFor(in.Features))
		if err != nil {
			return nil, err
		}
		if outcomes[i].Allocations, err = allocator.Allocate(ctx, node, in.Claims); err != nil {
			outcomes[i] = outcome{Error: err.Error(), IsFatal: !errors.Is(err, structured.ErrFailedAllocationOnNode)}
		}
	}
	return outcomes, nil
}

var caches = map[cel.Features]*cel.Cache{}

func cacheFor(features structured.Features) *cel.Cache {
	key := cel.Features{
		EnableConsumableCapacity: features.ConsumableCapacity,
		EnableListTypeAttributes: features.ListTypeAttributes,
	}
	if caches[key] == nil {
		caches[key] = cel.NewCache(100, key)
	}
	return caches[key]
}
