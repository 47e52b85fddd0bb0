import type { BuiltInServices } from '../../apiserver/api/services.ts';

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
