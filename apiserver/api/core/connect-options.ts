import type { SubresourceKind } from '../../registry/subresource.ts';
import type { Schema } from '../../scheme/schema.ts';

const STRING: Schema = { type: 'string' };
const BOOLEAN: Schema = { type: 'boolean' };
const STREAMS = { stdin: BOOLEAN, stdout: BOOLEAN, stderr: BOOLEAN, tty: BOOLEAN, container: STRING };

const FIELDS = {
  PodAttachOptions: STREAMS,
  PodExecOptions: { ...STREAMS, command: { type: 'array', items: STRING } },
  PodPortForwardOptions: { ports: { type: 'array', items: { type: 'integer' } } },
  PodProxyOptions: { path: STRING },
  ServiceProxyOptions: { path: STRING },
  NodeProxyOptions: { path: STRING },
} satisfies Record<string, Record<string, Schema>>;

/** The name of a kind that clients send as query parameters and admission sees as the object of a CONNECT. */
export type OptionsKindName = keyof typeof FIELDS;

/** Returns such a kind with its schema. */
export const optionsKind = (kind: OptionsKindName): SubresourceKind => ({
  group: '',
  version: 'v1',
  kind,
  schema: { type: 'object', properties: { apiVersion: STRING, kind: STRING, ...FIELDS[kind] } },
});
