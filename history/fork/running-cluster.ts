import { olderVersionsOf } from '../../apiserver/api/stored-versions/older-versions.ts';
import type { ResourceDefinition } from '../../apiserver/registry/definition.ts';
import { apiVersionOf } from '../../apiserver/scheme/decode.ts';
import { readJson, writeJson } from '../../apiserver/scheme/exact-json.ts';
import { at, isArray, isObject, type Json, textAt } from '../../apiserver/scheme/json.ts';
import { printable } from '../../base/printable.ts';
import { EXIT, ExitError } from '../../config/usage-error.ts';
import { KubeClient } from '../../kube-client/client.ts';
import { readKinds } from '../../kube-client/kinds.ts';
import type { KubeContext } from '../../kube-client/kubeconfig.ts';
import { StatusError } from '../../kube-client/status-error.ts';
import type { ImageBuilder } from './image.ts';
import { FORK_LIMITS } from './limits.ts';
import { listNames } from './survey.ts';

/** Adds the objects of a running cluster. It sends only GET requests, one at a time. Errors: ExitError. */
export async function readRunningCluster({ apiServers, identity }: KubeContext, builder: ImageBuilder): Promise<void> {
  const api = new KubeClient(apiServers, identity, { timeoutMs: FORK_LIMITS.pageMs });
  const lister = new Lister(api);
  try {
    builder.release = releaseIn(await lister.get('/version'));
    // The first list sets the revision of all, and every cluster stores Namespaces in its main store.
    const builtIn = builder
      .resources()
      .toSorted((a, b) => Number(b.kind === 'Namespace') - Number(a.kind === 'Namespace'));
    for (const one of builtIn)
      await copy(one, [apiVersionOf(one), ...olderVersionsOf(one).keys()], { lister, builder });
    for (const { spec, definition } of builder.crds) {
      // The storage version needs no conversion in the source.
      const served = (spec.versions ?? [])
        .filter((one) => one.served)
        .sort((a, b) => Number(b.storage) - Number(a.storage));
      const apiVersions = served.map(({ name }) => `${spec.group}/${name}`);
      await copy(definition, apiVersions, { lister, builder });
    }
    const others = (await readKinds(api)).filter(({ group, kind }) => builder.find(group, kind) === undefined);
    if (others.length > 0)
      builder.gaps.push(`Resources that are left out: ${listNames(others.map(({ resource }) => resource))}.`);
    if (!lister.isConsistent)
      builder.gaps.push('The source did not list all objects at one revision, so they may disagree.');
  } catch (error) {
    if (!(error instanceof StatusError)) throw error;
    throw new ExitError(EXIT.failure, printable(`cannot list the cluster at ${apiServers.urls[0]}: ${error.message}`));
  } finally {
    api.close();
  }
}

/**
 * Returns the release that a server serves, from its /version. With --emulated-version, that is older than its program.
 */
function releaseIn(version: Json): string {
  const minor = textAt(version, 'emulationMinor');
  return minor === '' ? textAt(version, 'gitVersion') : `1.${minor}`;
}

/** Adds the objects of the first version that the source serves. Errors: StatusError. */
async function copy(
  definition: ResourceDefinition,
  apiVersions: readonly string[],
  { lister, builder }: { readonly lister: Lister; readonly builder: ImageBuilder },
): Promise<void> {
  const { group, kind, builtIn } = definition;
  for (const apiVersion of apiVersions) {
    try {
      for (const value of await lister.list(apiVersion, definition)) builder.add(definition, value);
      return;
    } catch (error) {
      if (!(error instanceof StatusError)) throw error;
      if (error.status !== 403 && error.status !== 404)
        throw new StatusError(error.status, `${definition.plural}: ${error.message}`);
      // Without these, the fork's controllers would replace or delete Pods.
      if (builtIn && (group === 'apps' || ['Namespace', 'Node', 'Pod'].includes(kind))) throw error;
      if (error.status === 403) return builder.skipAll(definition, 'may not be listed');
    }
  }
  if (!builtIn) builder.skipAll(definition, 'the source does not serve');
}

/** Lists resources as of one revision, as long as the source has it. */
class Lister {
  isConsistent = true;
  readonly #api: KubeClient;
  #revision = '';

  constructor(api: KubeClient) {
    this.#api = api;
  }

  /** Returns the objects as a kube-apiserver stores JSON. Errors: StatusError. */
  async list(apiVersion: string, definition: ResourceDefinition): Promise<readonly Buffer[]> {
    const exact = this.#revision && `&resourceVersion=${encodeURIComponent(this.#revision)}&resourceVersionMatch=Exact`;
    try {
      return await this.#pages(apiVersion, definition, exact);
    } catch (error) {
      if (!(error instanceof StatusError) || [401, 403, 404, 429].includes(error.status)) throw error;
      const values = await this.#pages(apiVersion, definition, '');
      this.isConsistent = false;
      return values;
    }
  }

  async #pages(apiVersion: string, { kind, plural }: ResourceDefinition, first: string): Promise<readonly Buffer[]> {
    const path = `/${apiVersion.includes('/') ? 'apis' : 'api'}/${apiVersion}/${plural}?limit=${FORK_LIMITS.pageObjects}`;
    const values: Buffer[] = [];
    for (let query = first, sizeBytes = 0; ; ) {
      const page = await this.get(path + query);
      this.#revision ||= textAt(page, 'metadata', 'resourceVersion');
      const items = at(page, 'items');
      const next = textAt(page, 'metadata', 'continue');
      for (const item of isArray(items) ? items.filter(isObject) : []) {
        const value = Buffer.from(`${writeJson({ kind, apiVersion, ...item })}\n`);
        sizeBytes += value.length;
        values.push(value);
      }
      if (sizeBytes > FORK_LIMITS.imageBytes) throw new ExitError(EXIT.failure, `the source has too many ${plural}`);
      if (next === '') return values;
      query = `&continue=${encodeURIComponent(next)}`;
    }
  }

  /** Errors: StatusError. */
  async get(path: string): Promise<Json> {
    const { status, text } = await this.#api.sendForText({
      path,
      timeoutMs: FORK_LIMITS.busyPageMs,
      maxBytes: FORK_LIMITS.pageBytes,
    });
    const body = parseOrNull(text);
    if (status === 200 && isObject(body)) return body;
    throw new StatusError(status, textAt(body, 'message') || `unexpected response with status ${status}`);
  }
}

function parseOrNull(text: string): Json {
  try {
    return readJson(text);
  } catch {
    return null;
  }
}
