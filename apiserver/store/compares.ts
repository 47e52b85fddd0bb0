import { type Compare, CompareResult, CompareTarget, type PutRequest } from '../../proto/gen/etcd.ts';

/** Conditions and puts that a transaction has besides those of its own key. */
export interface Additions {
  readonly compares: readonly Compare[];
  readonly puts: readonly PutRequest[];
}

export const NO_ADDITIONS: Additions = { compares: [], puts: [] };

const ofRevision = (key: string, result: Compare['result'], modRevision: number): Compare => ({
  result,
  target: CompareTarget.MOD,
  key,
  rangeEnd: '',
  targetUnion: { case: 'modRevision', modRevision },
});

/** The key was last written at this revision; with 0, it does not exist. */
export const isAt = (key: string, revision: number): Compare => ofRevision(key, CompareResult.EQUAL, revision);

/** The key has not been written after this revision. */
export const isNotAfter = (key: string, revision: number): Compare => ofRevision(key, CompareResult.LESS, revision + 1);

/** The key has the value that this put stores. */
export const isResultOf = ({ key, value }: PutRequest): Compare => ({
  result: CompareResult.EQUAL,
  target: CompareTarget.VALUE,
  key,
  rangeEnd: '',
  targetUnion: { case: 'value', value },
});
