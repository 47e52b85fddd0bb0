import type { Target } from './harness.ts';
import { CEL_TARGETS } from './targets/cel.ts';
import { DOCUMENT_TARGETS } from './targets/documents.ts';
import { HTTP_TARGETS } from './targets/http.ts';
import { PKI_TARGETS } from './targets/pki.ts';
import { PROTOBUF_TARGETS } from './targets/protobuf.ts';
import { TEXT_TARGETS } from './targets/texts.ts';

/** All targets, by name. */
export const TARGETS: Readonly<Record<string, Target>> = {
  ...HTTP_TARGETS,
  ...PROTOBUF_TARGETS,
  ...PKI_TARGETS,
  ...CEL_TARGETS,
  ...TEXT_TARGETS,
  ...DOCUMENT_TARGETS,
};
