import {
  type CertificateSigningRequest,
  certificateSigningRequest as requestShape,
} from '../../../apiserver/api/certificates/certificate-signing-request.ts';
import { endpoints } from '../../../apiserver/api/core/endpoints.ts';
import { node } from '../../../apiserver/api/core/node.ts';
import { service } from '../../../apiserver/api/core/service.ts';
import type { ApiClient } from '../../../apiserver/controller-api/api-client.ts';
import { type ControllerRecord, defineController, type Tools } from '../../../apiserver/controller-api/record.ts';
import { each, relatedByName } from '../../../apiserver/controller-api/watches.ts';
import { parseCertificateRequest } from '../../../pki/certificate-request.ts';
import type { AddonSettings } from '../../addons/settings.ts';
import { approve, isUndecided, mayRequest } from './approving.ts';
import { findForeignName } from './node-names.ts';
import { kubeletServingProblem, SIGNERS } from './requests.ts';

/** A kubelet replaces a request that has been pending for this long. */
const ABANDONED_MS = 15 * 60_000;

/**
 * Approves a kubelet's request for a serving certificate with its own name and addresses, if it may create the
 * subresource `selfnodeserver`. Kubernetes has no such controller, so it writes as the API server.
 */
export const servingApprovingController = (
  authorizer: ApiClient['authorizer'],
  settings: AddonSettings,
): ControllerRecord =>
  defineController({
    name: 'kubelet-serving-approving',
    watches: [
      each(requestShape),
      relatedByName(node, () => []),
      relatedByName(service, () => []),
      relatedByName(endpoints, () => []),
    ],
    async reconcile({ name }, tools) {
      const request = tools.get(requestShape, '', name);
      if (request?.spec.signerName !== SIGNERS.kubeletServing || !isUndecided(request)) return;
      if (!request.spec.groups?.includes('system:nodes')) return;
      if (await mayRequest(request, 'selfnodeserver', authorizer)) {
        const problem = await findProblem(request, tools, settings);
        if (problem === undefined) return approve(tools, request, "Auto approving the node's own name and addresses.");
        tools.event(request, { type: 'Warning', reason: 'NotApproved', message: problem });
      }
      // It is not denied: a new master gets its label later, and a machine that has moved reports its new address.
      const ageMs = tools.ageMs(request, request.metadata.creationTimestamp);
      if (ageMs < ABANDONED_MS) tools.again(Math.min(Math.max(ageMs / 4, 1_000), 30_000));
    },
  });

async function findProblem(
  { spec }: CertificateSigningRequest,
  tools: Tools,
  { apiHosts, clusterCidr, serviceCidr }: AddonSettings,
): Promise<string | undefined> {
  const request = parseCertificateRequest(Buffer.from(spec.request ?? '', 'base64'));
  if ('problem' in request) return request.problem;
  const problem = kubeletServingProblem(request, spec.usages ?? []);
  if (problem !== undefined) return problem;
  if (spec.username !== request.subject.commonName) return 'a node may request only its own certificate';
  await tools.fresh(node, service, endpoints);
  const own = tools.get(node, '', spec.username.slice('system:node:'.length));
  if (own === undefined) return 'the node has not registered';
  return findForeignName(request.alternativeNames, own, {
    nodes: tools.list(node),
    services: tools.list(service),
    apiServers: tools.get(endpoints, 'default', 'kubernetes'),
    apiHosts,
    ranges: `${clusterCidr},${serviceCidr}`.split(','),
  });
}
