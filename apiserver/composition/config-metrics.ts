import { hash } from 'node:crypto';
import { Counter, Gauge, type Registry as MetricsRegistry } from 'prom-client';
import type { Clock } from '../../io/interfaces.ts';
import type { ManifestPlugin } from '../admission/configuration/settings.ts';
import type { KeyFetches } from '../authn/oidc/issuer-keys.ts';
import { serverIdOf } from '../controllers/identity-lease.ts';

/** A configuration that the server reads again while it runs. */
export type Reloadable = 'authentication' | 'authorization' | ManifestPlugin;

/** Records the loads of one configuration for /metrics. */
export interface LoadRecorder {
  /** Called with the text of the files that are in effect, at the start and after each reload. */
  uses(text: string): void;
  reloaded(status: 'success' | 'failure'): void;
}

/** Registers kube-apiserver's metrics of reloaded files. Call the result once for each configuration. */
export function reloadMetrics(
  registry: MetricsRegistry,
  { hostname, clock }: { readonly hostname: string; readonly clock: Clock },
): (source: Reloadable) => LoadRecorder {
  const register = (part: string, what: string, ...labels: string[]) => {
    const about = (name: string, help: string, label: string) => ({
      name: `apiserver_${part}_config_controller_${name}`,
      help,
      labelNames: ['apiserver_id_hash', ...labels, label],
      registers: [registry],
    });
    return {
      last: new Gauge(
        about('automatic_reload_last_timestamp_seconds', `Time of the last reload of ${what}.`, 'status'),
      ),
      total: new Counter(about('automatic_reloads_total', `Reloads of ${what}.`, 'status')),
      info: new Gauge(about('last_config_info', `Hash of ${what} in effect.`, 'hash')),
    };
  };
  const files = {
    authentication: register('authentication', 'the AuthenticationConfiguration'),
    authorization: register('authorization', 'the AuthorizationConfiguration'),
  };
  const manifests = register('manifest_admission', 'the static admission manifests', 'plugin');
  return (source) => {
    const isFile = source === 'authentication' || source === 'authorization';
    const { last, total, info } = isFile ? files[source] : manifests;
    const labels = { ...serverLabel(hostname), ...(!isFile && { plugin: source }) };
    let current = '';
    return {
      uses(text) {
        // kube-apiserver counts the first load of manifests as a reload.
        if (!isFile && current === '') this.reloaded('success');
        info.remove({ ...labels, hash: current });
        current = digest(text);
        info.set({ ...labels, hash: current }, 1);
      },
      reloaded(status) {
        total.inc({ ...labels, status });
        last.set({ ...labels, status }, clock.wallMs() / 1000);
      },
    };
  };
}

/** Registers the metrics of the keys of those OIDC issuers that `fetches` returns at each scrape. */
export function exportKeyFetches(
  registry: MetricsRegistry,
  hostname: string,
  fetches: () => readonly KeyFetches[],
): void {
  const gauge = (name: string, about: { help: string; label: string }, fill: (gauge: Gauge, one: KeyFetches) => void) =>
    new Gauge({
      name: `apiserver_authentication_jwt_authenticator_jwks_fetch_last_${name}`,
      help: about.help,
      labelNames: ['apiserver_id_hash', 'jwt_issuer_hash', about.label],
      registers: [registry],
      collect() {
        this.reset();
        for (const one of fetches()) fill(this, one);
      },
    });
  gauge('key_set_info', { help: "Hash of an issuer's keys.", label: 'hash' }, (rows, { url, sha256 }) => {
    if (sha256) rows.set({ ...serverLabel(hostname), hash: `sha256:${sha256}`, jwt_issuer_hash: digest(url) }, 1);
  });
  gauge(
    'timestamp_seconds',
    { help: "Time of the last fetch of an issuer's keys.", label: 'result' },
    (rows, { url, lastMs }) => {
      for (const [result, atMs] of Object.entries(lastMs))
        rows.set({ ...serverLabel(hostname), jwt_issuer_hash: digest(url), result }, atMs / 1000);
    },
  );
}

const digest = (text: string): string => `sha256:${hash('sha256', text)}`;

/** Returns the label that a kube-apiserver has on the same host, so that its series continue after an adoption. */
function serverLabel(hostname: string): { readonly apiserver_id_hash: string } {
  return { apiserver_id_hash: digest(serverIdOf(hostname)) };
}
