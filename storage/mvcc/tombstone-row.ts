import { encodeTombstone } from './key-value.ts';
import { encodeRevisionKey } from './revision-key.ts';

/** The row of a deletion, which is encoded at each use. It takes a third of the memory of an encoded one. */
export class TombstoneRow {
  readonly #name: string;
  readonly #main: number;
  readonly #sub: number;

  constructor(name: string, main: number, sub: number) {
    this.#name = name;
    this.#main = main;
    this.#sub = sub;
  }

  get op(): 'put' {
    return 'put';
  }

  get space(): 'revision' {
    return 'revision';
  }

  get key(): Uint8Array {
    return encodeRevisionKey(this.#main, this.#sub, true);
  }

  get value(): Uint8Array {
    return encodeTombstone(this.#name, 0);
  }
}
