import { KeyRanges } from '../../base/key-ranges.ts';
import { type Permission, PermissionType } from '../../proto/gen/etcd.ts';

/** A kind of access to a key. */
export type Access = 'read' | 'write';

/**
 * The union of a set of read and write permissions. A range is permitted if the permissions together cover all of its
 * keys; a lookup takes O(log n). Permissions of unknown types grant nothing.
 */
export class Permissions {
  readonly #read = new KeyRanges();
  readonly #write = new KeyRanges();

  constructor(permissions: readonly Permission[]) {
    for (const { permType, key, rangeEnd } of permissions) {
      if (permType === PermissionType.READ || permType === PermissionType.READWRITE) add(this.#read, key, rangeEnd);
      if (permType === PermissionType.WRITE || permType === PermissionType.READWRITE) add(this.#write, key, rangeEnd);
    }
  }

  /**
   * Reports whether all of [key, rangeEnd) is permitted. An empty `rangeEnd` means the single key, and one zero byte
   * means every key from `key` on. An empty range is checked as its start key.
   */
  permits(access: Access, key: string, rangeEnd: string): boolean {
    const ranges = access === 'read' ? this.#read : this.#write;
    if (rangeEnd === '') return ranges.has(key);
    return ranges.covers(key, rangeEnd === '\0' ? undefined : rangeEnd);
  }
}

function add(ranges: KeyRanges, key: string, rangeEnd: string): void {
  if (rangeEnd === '') ranges.add(key, `${key}\0`);
  else ranges.add(key, rangeEnd === '\0' ? undefined : rangeEnd);
}
