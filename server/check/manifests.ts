import { DEFAULT_RELEASE } from '../../apiserver/scheme/releases.ts';
import { imageOf } from '../../workloads/components.ts';
import type { CheckOptions } from './model.ts';
import { PORT, SERVICE } from './scripts.ts';

const ROLE = 'check.keelson/role';

export interface PodPlan extends Pick<CheckOptions, 'image' | 'pullPolicy'> {
  readonly role: 'server' | 'client';
  readonly node: string;
  readonly script: string;
  readonly lifeSeconds: number;
}

/** Returns the image of a check without --image. */
export const defaultImage = (): string => process.env['KEELSON_CHECK_IMAGE'] || imageOf('busybox', DEFAULT_RELEASE);

/** The Service in front of all servers. */
export const SERVICE_MANIFEST = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: SERVICE },
  spec: { selector: { [ROLE]: 'server' }, ipFamilyPolicy: 'PreferDualStack', ports: [{ port: PORT }] },
};

/** Returns a Pod of the restricted Pod Security level. It fits on a node that is tainted, cordoned or fully requested. */
export function podManifest({ role, node, script, image, pullPolicy, lifeSeconds }: PodPlan): object {
  const nodeSelectorTerms = [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: [node] }] }];
  const container = {
    name: role,
    image,
    imagePullPolicy: pullPolicy,
    command: ['sh', '-c', script],
    terminationMessagePolicy: 'FallbackToLogsOnError',
    resources: { requests: { cpu: '0', memory: '0' }, limits: { memory: '128Mi' } },
    securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: ['ALL'] } },
    volumeMounts: [{ name: 'www', mountPath: '/www' }],
  };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { generateName: `${role}-`, labels: { [ROLE]: role } },
    spec: {
      affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } },
      tolerations: [{ operator: 'Exists' }],
      restartPolicy: 'Never',
      activeDeadlineSeconds: lifeSeconds,
      terminationGracePeriodSeconds: 1,
      securityContext: {
        runAsNonRoot: true,
        runAsUser: 65_534,
        runAsGroup: 65_534,
        seccompProfile: { type: 'RuntimeDefault' },
      },
      containers: [container],
      volumes: [{ name: 'www', emptyDir: {} }],
    },
  };
}
