import { settingsSection } from '../setting.ts';
import { APISERVER_MODES } from './modes.ts';

/** The settings that decide what a client may do. */
export const AUTHORIZATION_SETTINGS = settingsSection(
  { modes: APISERVER_MODES, group: 'Authorization' },
  {
    'authorization-mode': {
      type: 'list',
      value: 'MODES',
      help: 'authorizers, consulted in the given order: RBAC, Node, Webhook, AlwaysAllow, AlwaysDeny',
      default: 'RBAC',
      defaults: { master: 'Node,RBAC' },
      scope: 'authorization',
    },
    'authorization-config': {
      type: 'file',
      help: 'AuthorizationConfiguration file with the authorizers, including webhooks; replaces --authorization-mode',
      scope: 'authorization',
    },
    'authorization-webhook-config-file': {
      type: 'file',
      help: 'kubeconfig of the webhook for the Webhook mode',
      secret: true,
      scope: 'authorization',
    },
    'authorization-webhook-version': {
      type: 'text',
      value: 'VERSION',
      help: 'SubjectAccessReview version to send to the webhook: v1 or v1beta1',
      default: 'v1beta1',
      scope: 'authorization',
    },
    'authorization-webhook-cache-authorized-ttl': {
      type: 'duration',
      help: 'how long to cache webhook responses that allow a request',
      default: '5m',
      scope: 'authorization',
    },
    'authorization-webhook-cache-unauthorized-ttl': {
      type: 'duration',
      help: 'how long to cache webhook responses that deny a request',
      default: '30s',
      scope: 'authorization',
    },
  },
);

/** The settings that decide which objects are accepted. */
export const ADMISSION_SETTINGS = settingsSection(
  { modes: APISERVER_MODES, group: 'Admission' },
  {
    'allow-privileged': {
      type: 'switch',
      help: 'allow privileged and host process containers',
      default: 'true',
      scope: 'admission',
    },
    'enable-admission-plugins': {
      type: 'list',
      help: 'admission plugins to enable in addition to the defaults',
      derived: { master: 'NodeRestriction, which stays on unless it is disabled' },
      scope: 'admission',
      unordered: true,
    },
    'disable-admission-plugins': {
      type: 'list',
      help: 'default admission plugins to disable',
      scope: 'admission',
      unordered: true,
    },
    'admission-control-config-file': {
      type: 'file',
      help: 'configuration of admission plugins (EventRateLimit, ImagePolicyWebhook, MutatingAdmissionWebhook, PodNodeSelector, PodSecurity, PodTolerationRestriction, ResourceQuota, ValidatingAdmissionWebhook)',
      scope: 'admission',
    },
    'default-not-ready-toleration-seconds': {
      type: 'integer',
      help: 'how long Pods stay on a node that is not ready',
      default: '300',
      min: 0,
      scope: 'admission',
    },
    'default-unreachable-toleration-seconds': {
      type: 'integer',
      help: 'how long Pods stay on a node that is unreachable',
      default: '300',
      min: 0,
      scope: 'admission',
    },
  },
);
