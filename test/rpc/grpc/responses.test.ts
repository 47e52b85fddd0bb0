import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { HpackDecoder } from '../../../net/http2/hpack-decoder.ts';
import { HpackEncoder } from '../../../net/http2/hpack-encoder.ts';
import type { WriteFields } from '../../../net/http2/stream.ts';
import { OK, statusWriter, writeHeaders } from '../../../rpc/grpc/responses.ts';

const BEGIN = [':status: 200', 'content-type: application/grpc'];
const END = ['grpc-status: 0'];

/** One client's table, on both sides. */
class Table {
  readonly encoder = new HpackEncoder();
  readonly #decoder = new HpackDecoder();
  /** The size of the last block. */
  sizeBytes = 0;

  read(write: WriteFields): string[] {
    this.encoder.begin();
    write(this.encoder);
    const { block } = this.encoder;
    this.sizeBytes = block.length;
    this.#decoder.decode(block, 0, block.length);
    return this.#decoder.fields.slice(0, this.#decoder.count).map(({ name, value }) => `${name}: ${value}`);
  }
}

suite('the header blocks of an answer', () => {
  test('are three bytes once the client knows them', () => {
    const table = new Table();
    for (let i = 0; i < 3; i++) {
      assert.deepEqual(table.read(writeHeaders), BEGIN);
      const { sizeBytes } = table;
      assert.deepEqual(table.read(statusWriter(OK)), END);
      if (i > 0) assert.equal(sizeBytes + table.sizeBytes, 3);
    }
  });

  test("follow the size of the client's table", () => {
    const table = new Table();
    for (const tableBytes of [4_096, 0, 50, 4_096, 104, 103, 1_000_000]) {
      table.encoder.resize(tableBytes);
      for (let i = 0; i < 2; i++) {
        assert.deepEqual(table.read(writeHeaders), BEGIN);
        assert.deepEqual(table.read(statusWriter(OK)), END);
      }
    }
  });

  test('carry any status text', () => {
    assert.deepEqual(new Table().read(statusWriter({ code: 13, text: 'ab%\n é€😀' })), [
      'grpc-status: 13',
      'grpc-message: ab%25%0A %C3%A9%E2%82%AC%F0%9F%98%80',
    ]);
  });
});
