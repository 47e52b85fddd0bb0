import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { messageOf } from '../../base/error-message.ts';
import { shell } from '../../base/shell-word.ts';
import { UsageError } from '../../config/usage-error.ts';
import { readManifests } from '../../embed/manifest-files.ts';
import { itemsOf, parseManifests } from '../../embed/manifests.ts';
import { isObject, type Json, type JsonObject, objectsAt, textAt, valueAt } from '../state/entry.ts';
import { POD_LIMITS } from './limits.ts';

/** Returns a manifest's name. */
export const nameOf = (object: Json | undefined): string => textAt(object, 'metadata', 'name');
/** Returns the namespace to which a manifest is applied. */
export const namespaceOf = (object: Json | undefined): string => textAt(object, 'metadata', 'namespace') || 'default';
/** Returns a manifest's API group, which is empty for the core group. */
export const groupOf = (object: Json): string => textAt(object, 'apiVersion').replace(/\/?[^/]*$/, '');
/** Returns the manifests of one kind. */
export const ofKind = (objects: readonly JsonObject[], kind: string): readonly JsonObject[] =>
  objects.filter((object) => object['kind'] === kind);

/** Reads files and folders, and builds kustomizations with kubectl. Errors: UsageError. */
export async function renderManifests(paths: readonly string[]): Promise<readonly JsonObject[]> {
  const chart = paths.find(
    (path) => existsSync(join(path, 'Chart.yaml')) && !existsSync(join(path, 'kustomization.yaml')),
  );
  if (chart !== undefined)
    throw new UsageError(`${chart} is a Helm chart: pass a file with the output of "helm template --include-crds"`);
  try {
    return (await readManifests(paths, { build: kustomize })) as JsonObject[];
  } catch (error) {
    throw new UsageError(messageOf(error));
  }
}

async function kustomize(file: string): Promise<readonly object[]> {
  const options = { timeout: POD_LIMITS.renderMs, maxBuffer: POD_LIMITS.maxRenderedBytes };
  const { stdout } = await promisify(execFile)('kubectl', ['kustomize', dirname(file)], options).catch(
    ({ code, message }: NodeJS.ErrnoException) => {
      const reason = code === 'ENOENT' ? 'kubectl was not found' : message.trim().split('\n').at(-1);
      throw new UsageError(`${shell`kubectl kustomize ${dirname(file)}`}: ${reason}`);
    },
  );
  return parseManifests(stdout, file).flatMap((document) => itemsOf(document, file));
}

/** A container that the local program can replace. */
export interface Target {
  /** `DEPLOYMENT/CONTAINER`. */
  readonly id: string;
  readonly deployment: JsonObject;
  readonly container: JsonObject;
}

/** Returns the containers of all Deployments, first the one that most likely is the operator. */
export function targetsOf(objects: readonly JsonObject[]): readonly Target[] {
  const all = ofKind(objects, 'Deployment').flatMap((deployment) =>
    objectsAt(deployment, 'spec', 'template', 'spec', 'containers').map((container) => {
      const [outer, inner] = [nameOf(deployment), textAt(container, 'name')];
      const score = [outer, inner].filter((name) => /(?:manager|operator|controller)$/.test(name)).length;
      return { id: `${outer}/${inner}`, deployment, container, score: inner.endsWith('proxy') ? -1 : score };
    }),
  );
  return all.sort((a, b) => b.score - a.score);
}

/** Reports whether a Service selects the Pods of a Deployment. */
export function selects(service: JsonObject, deployment: JsonObject): boolean {
  const selector = Object.entries(valueAt(service, 'spec', 'selector') ?? {});
  const labels = valueAt(deployment, 'spec', 'template', 'metadata', 'labels');
  const isMatch = ([key, value]: [string, unknown]): boolean => valueAt(labels, key) === value;
  // A program that copies the labels of its own Pod also copies those that the cluster added.
  const stable = selector.filter(([key]) => !/^pod-template-hash$|^topology\.kubernetes\.io\//.test(key));
  return namespaceOf(service) === namespaceOf(deployment) && stable.length > 0 && stable.every(isMatch);
}

/** Returns the Services, as `namespace/name`, that an object makes the API server call. */
export function servicesCalledBy(object: JsonObject): readonly string[] {
  const webhooks = [...objectsAt(object, 'webhooks'), valueAt(object, 'spec', 'conversion', 'webhook')];
  return webhooks
    .map((webhook) => valueAt(webhook, 'clientConfig', 'service'))
    .filter(isObject)
    .map((service) => `${textAt(service, 'namespace')}/${textAt(service, 'name')}`);
}
