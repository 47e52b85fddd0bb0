import { replaceStaticManifests } from '../../apiserver/admission/configuration/static-manifests.ts';
import type { LoadRecorder } from '../../apiserver/composition/config-metrics.ts';
import type { ApiServer } from '../../apiserver/server.ts';
import type { ApiServerSettings } from '../../config/apiserver/settings.ts';
import type { Stop } from '../components.ts';
import type { Logger } from '../process/log.ts';
import { reread } from '../process/reread.ts';
import type { Credentials } from './credentials.ts';

/** A change that is not in effect after this time counts as a failed reload, although it may still succeed. */
const OVERDUE_MS = 20_000;

/** Applies changes of the files with certificates, manifests, authorizers and issuers to a running server. */
export function followFiles(
  server: ApiServer,
  {
    settings,
    credentials,
    logger,
  }: { readonly settings: ApiServerSettings; readonly credentials: Credentials; readonly logger: Logger },
): Stop {
  const {
    rereadAuthorization,
    configText,
    authentication: { rereadIssuers },
  } = settings;
  const { manifests } = settings.admission.settings;
  const stops = [
    reread(credentials.readTls, (tls) => server.useTls(tls), { logger, what: 'serving certificate and client CA' }),
    settings.frontProxy.proxyClient &&
      reread(settings.rereadProxyClient, credentials.useProxyClient, {
        logger,
        what: 'certificates for aggregated servers',
      }),
    // The server reads this object for each connection.
    reread(settings.rereadKubelets, (changed) => Object.assign(settings.kubelets, changed), {
      logger,
      what: 'certificates for kubelets',
    }),
    ...(manifests?.plugins.map((plugin) =>
      followConfiguration(server.loadsOf(plugin), logger, {
        what: `the static admission manifests of ${plugin}`,
        text: () =>
          manifests
            .readFiles(plugin)
            .map(({ text }) => text)
            .join(''),
        read: () => manifests.readFiles(plugin),
        use: (files) => {
          manifests.objects = replaceStaticManifests(manifests.objects, plugin, files);
        },
      }),
    ) ?? []),
    rereadAuthorization &&
      followConfiguration(server.loadsOf('authorization'), logger, {
        what: 'the authorizers',
        text: () => configText('authorization-config'),
        read: rereadAuthorization,
        use: server.useAuthorizers,
      }),
    rereadIssuers &&
      followConfiguration(server.loadsOf('authentication'), logger, {
        what: 'the issuers of --authentication-config',
        text: () => configText('authentication-config'),
        read: rereadIssuers,
        use: server.useIssuers,
      }),
  ];
  return () => {
    for (const stop of stops) stop?.();
  };
}

interface Configuration<T> {
  readonly what: string;
  readonly text: () => string;
  readonly read: () => T;
  /** A promise resolves when the change is in effect, or when a later one has replaced it. */
  readonly use: (value: T) => Promise<void> | void;
}

/** Applies the changes of one configuration, and records their outcomes. Errors: those of `text`. */
export function followConfiguration<T>(
  loads: LoadRecorder,
  logger: Logger,
  { what, text, read, use }: Configuration<T>,
): Stop {
  const onFailure = (): void => loads.reloaded('failure');
  let latest: NodeJS.Timeout | undefined;
  const apply = (changed: { readonly text: string; readonly value: T }): void => {
    const applied = use(changed.value);
    const overdue = setTimeout(onFailure, OVERDUE_MS).unref();
    latest = overdue;
    const onSuccess = (): void => {
      if (latest !== overdue) return;
      loads.uses(changed.text);
      loads.reloaded('success');
    };
    void Promise.resolve(applied)
      .then(onSuccess, onFailure)
      .finally(() => clearTimeout(overdue));
  };
  loads.uses(text());
  return reread(() => ({ text: text(), value: read() }), apply, { logger, what, onFailure });
}
