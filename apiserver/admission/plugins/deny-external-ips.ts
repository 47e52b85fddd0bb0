import type { Service } from '../../api/core/service.ts';
import { isAmong } from '../../scheme/lists.ts';
import { changeOf } from '../object-of.ts';
import type { AdmissionPlugin } from '../plugin.ts';
import { refused } from '../refusal.ts';

/**
 * Rejects new external IPs, because a user who may create Services could take over the traffic of any address. Existing
 * ones may stay. Source: plugin/pkg/admission/network/denyserviceexternalips.
 */
export const denyServiceExternalIps: AdmissionPlugin = {
  name: 'DenyServiceExternalIPs',
  async validate(request) {
    const change = changeOf<Service>(request, 'services');
    const known = change?.old?.spec.externalIPs ?? [];
    if ((change?.object.spec.externalIPs ?? []).every((address) => isAmong(known, address))) return;
    throw refused(request, 'Use of external IPs is denied by admission control');
  },
};
