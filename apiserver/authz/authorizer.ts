import type { UserInfo } from '../request.ts';

/** The request that is to be authorized (Kubernetes authorizer.Attributes). */
export interface AccessAttributes {
  readonly user: UserInfo;
  readonly verb: string;
  readonly resourceRequest: boolean;
  readonly namespace: string;
  readonly group: string;
  readonly version: string;
  readonly resource: string;
  readonly subresource: string;
  readonly name: string;
  /** Non-resource requests only. */
  readonly path: string;
  /** The field selector of a list, watch or deletecollection. */
  readonly fieldSelector?: string;
  readonly labelSelector?: string;
  /** The selectors that a review gave as requirements. A webhook gets these in their order, and others sorted. */
  readonly keepsOrder?: { readonly fields: boolean; readonly labels: boolean };
}

export interface PolicyRule {
  readonly verbs: readonly string[];
  readonly apiGroups?: readonly string[] | undefined;
  readonly resources?: readonly string[] | undefined;
  readonly resourceNames?: readonly string[] | undefined;
  readonly nonResourceURLs?: readonly string[] | undefined;
}

export interface AccessDecision {
  readonly decision: 'allow' | 'deny' | 'no-opinion';
  readonly reason: string;
}

export interface Authorizer {
  readonly name: string;
  authorize(attributes: AccessAttributes): Promise<AccessDecision>;
  /** Returns the rules a user has in a namespace, for SelfSubjectRulesReview. */
  rulesFor(
    user: UserInfo,
    namespace: string,
  ): Promise<{ readonly rules: readonly PolicyRule[]; readonly incomplete: boolean; readonly error: string }>;
}
