import { builtInResources } from '../../apiserver/api/built-ins.ts';
import type { BuiltInServices } from '../../apiserver/api/services.ts';
import type { ResourceDefinition } from '../../apiserver/registry/definition.ts';
import { BASELINE_FEATURES, isAvailable } from '../../apiserver/scheme/features.ts';

/** Services that return every request as its own response. */
export const echoServices: BuiltInServices = {
  createToken: async (request) => request,
  reviewToken: async (review) => review,
  reviewSelf: async (review) => review,
  reviewSubjectAccess: async (review) => review,
  reviewSelfAccess: async (review) => review,
  reviewLocalAccess: async (review) => review,
  reviewSelfRules: async (review) => review,
};

/** Returns the built-in kinds that a server without flags has. */
export const defaultKinds = (features = BASELINE_FEATURES): readonly ResourceDefinition[] =>
  builtInResources(echoServices).filter(({ availability = {} }) => isAvailable(features, availability));
