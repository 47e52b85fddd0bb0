import { cluster, settingsSection } from '../setting.ts';
import { APISERVER_MODES, inClusters } from './modes.ts';

/** The settings that decide what a client may do. */
export const AUTHORIZATION_SETTINGS = settingsSection(
  { modes: APISERVER_MODES, group: 'Authorization' },
  {
    'authorization-mode': cluster('authorization', {
      type: 'list',
      value: 'MODES',
      help: 'authorizers, consulted in the given order: RBAC, Node, Webhook, AlwaysAllow, AlwaysDeny',
      default: 'RBAC',
      defaults: { master: 'Node,RBAC' },
    }),
    'authorization-config': cluster('authorization', {
      type: 'file',
      help: 'AuthorizationConfiguration file with the authorizers, including webhooks; replaces --authorization-mode',
    }),
    'authorization-webhook-config-file': cluster('authorization', {
      type: 'file',
      help: 'kubeconfig of the webhook for the Webhook mode',
      secret: true,
    }),
    'authorization-webhook-version': cluster('authorization', {
      type: 'text',
      value: 'VERSION',
      help: 'SubjectAccessReview version to send to the webhook: v1 or v1beta1',
      default: 'v1beta1',
    }),
    'authorization-webhook-cache-authorized-ttl': cluster('authorization', {
      type: 'duration',
      help: 'how long to cache webhook responses that allow a request',
      default: '5m',
    }),
    'authorization-webhook-cache-unauthorized-ttl': cluster('authorization', {
      type: 'duration',
      help: 'how long to cache webhook responses that deny a request',
      default: '30s',
    }),
  },
);

/** The settings that decide which objects are accepted. */
export const ADMISSION_SETTINGS = settingsSection(
  { modes: APISERVER_MODES, group: 'Admission' },
  {
    'allow-privileged': cluster('admission', {
      type: 'switch',
      help: 'allow privileged and host process containers',
      defaults: { ...inClusters('true'), server: 'true' },
      derived: { apiserver: 'false; true on a store of masters, or of Keelson 0.7.0 or earlier' },
    }),
    'enable-admission-plugins': cluster('admission', {
      type: 'list',
      help: 'admission plugins to enable in addition to the defaults',
      derived: { master: 'NodeRestriction, which stays on unless it is disabled' },
      unordered: true,
    }),
    'disable-admission-plugins': cluster('admission', {
      type: 'list',
      help: 'default admission plugins to disable',
      unordered: true,
    }),
    'admission-control-config-file': cluster('admission', {
      type: 'file',
      help: 'configuration of admission plugins (EventRateLimit, ImagePolicyWebhook, MutatingAdmissionWebhook, PodNodeSelector, PodSecurity, PodTolerationRestriction, ResourceQuota, ValidatingAdmissionWebhook)',
    }),
    'default-not-ready-toleration-seconds': cluster('admission', {
      type: 'integer',
      help: 'how long Pods stay on a node that is not ready',
      default: '300',
      min: 0,
    }),
    'default-unreachable-toleration-seconds': cluster('admission', {
      type: 'integer',
      help: 'how long Pods stay on a node that is unreachable',
      default: '300',
      min: 0,
    }),
  },
);
