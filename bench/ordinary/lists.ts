import { gunzipSync } from 'node:zlib';
import { type Codec, JSON_CODEC, PROTOBUF_CODEC, readEvents } from '../kube/codecs.ts';
import { WATCH_LIST } from '../kube/watch-lists.ts';
import { frameCounter } from '../kube/watchers.ts';
import { type Call, send } from './master.ts';

/** Reads a collection of `expected` objects. Returns a function that counts them, for use after the timed part. */
export type List = (path: string, expected: number) => Promise<() => number>;

const TABLE = 'application/json;as=Table;g=meta.k8s.io;v=v1';
const METADATA = `${PROTOBUF_CODEC.type};as=PartialObjectMetadataList;g=meta.k8s.io;v=v1`;
const GZIP_MAGIC = 0x1f8b;
/** A page's metadata ends within this many bytes. */
const HEAD_BYTES = 2048;

/** The ways in which clients read a collection. */
export const LISTS = {
  json: inOneResponse(JSON_CODEC),
  protobuf: inOneResponse(PROTOBUF_CODEC),
  gzip: inOneResponse(PROTOBUF_CODEC, { encoding: 'gzip' }),
  metadata: inOneResponse(PROTOBUF_CODEC, { type: METADATA }),
  table: inOneResponse(JSON_CODEC, { type: TABLE }),
  pages: listInPages,
  stream: listAsStream,
} satisfies Record<string, List>;

function inOneResponse(codec: Codec, call: Call = {}): List {
  return async (path) => {
    const pieces = await send(path, { type: codec.type, ...call });
    return () => {
      const bytes = Buffer.concat(pieces);
      return countItems(codec, bytes.readUInt16BE() === GZIP_MAGIC ? gunzipSync(bytes) : bytes);
    };
  };
}

function countItems(codec: Codec, bytes: Buffer): number {
  const { items, rows } = codec.decode(bytes) as Partial<Record<'items' | 'rows', unknown[]>>;
  return (items ?? rows ?? []).length;
}

async function listInPages(path: string): ReturnType<List> {
  const pages: (readonly Buffer[])[] = [];
  for (let token: string | undefined = ''; token !== undefined; ) {
    const page = await send(`${path}?limit=500${token && `&continue=${encodeURIComponent(token)}`}`, { type: TABLE });
    pages.push(page);
    token = /"continue":"([^"]+)"/.exec(Buffer.concat(page, HEAD_BYTES).toString())?.[1];
  }
  return () => pages.reduce((sum, page) => sum + countItems(JSON_CODEC, Buffer.concat(page)), 0);
}

async function listAsStream(path: string, expected: number): ReturnType<List> {
  const countFrames = frameCounter();
  let frames = 0;
  const isLast = (piece: Buffer): boolean => (frames += countFrames(piece)) > expected;
  const pieces = await send(`${path}?${WATCH_LIST}&timeoutSeconds=30`, { type: PROTOBUF_CODEC.type, isLast });
  return () => {
    const types: string[] = [];
    pieces.forEach(readEvents((type) => types.push(type)));
    return types.indexOf('BOOKMARK');
  };
}
