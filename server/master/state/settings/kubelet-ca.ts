import type { Values } from './values.ts';

/** Each master uses its own copy of the cluster's CA to verify kubelets, so that the value follows a rotation. */
export const OWN_CA = { name: 'kubelet-certificate-authority', value: 'pki/ca.crt' } as const;

/** The CA by which the API servers verify kubelets: none, the cluster's own, or another. */
export type KubeletTrust = 'none' | 'own' | 'other';

export function kubeletTrustOf(values: Values): KubeletTrust {
  const value = values[OWN_CA.name];
  if (value === undefined) return 'none';
  return value === OWN_CA.value ? 'own' : 'other';
}
