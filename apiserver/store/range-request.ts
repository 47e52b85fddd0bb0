import type { RangeRequest } from '../../proto/gen/etcd.ts';

/** Returns a RangeRequest whose other fields are zero. */
export function rangeOf(wanted: Partial<RangeRequest> & { readonly key: string }): RangeRequest {
  return { ...EMPTY_RANGE, ...wanted };
}
const EMPTY_RANGE: RangeRequest = {
  key: '',
  rangeEnd: '',
  limit: 0,
  revision: 0,
  sortOrder: 0,
  sortTarget: 0,
  serializable: false,
  keysOnly: false,
  countOnly: false,
  minModRevision: 0,
  maxModRevision: 0,
  minCreateRevision: 0,
  maxCreateRevision: 0,
};
