import { decodeTyped } from '../../../apiserver/scheme/decode-typed.ts';
import { copyJson } from '../../../apiserver/scheme/defaults.ts';
import type { JsonObject } from '../../../apiserver/scheme/json.ts';
import type { Shape } from '../../../apiserver/scheme/shapes.ts';

/** Decodes an object as if it were a request body, adding the fields that Kubernetes always serializes. */
export const decoded = <T>(shape: Shape<T>, body: JsonObject): T => decodeTyped(copyJson(body), shape, []) as T;
