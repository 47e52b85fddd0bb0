// An admission webhook that allows every request, and adds an annotation on /mutate. Its arguments are the files of its
// certificate and key. It prints its port.
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';

const [cert, key] = process.argv.slice(2).map((path) => readFileSync(path));
const OPERATIONS = [{ op: 'add', path: '/metadata/annotations/injected', value: 'true' }];
const PATCH = { patchType: 'JSONPatch', patch: btoa(JSON.stringify(OPERATIONS)) };

const server = createServer({ cert, key, keepAliveTimeout: 90_000 }, (request, response) => {
  const pieces: Buffer[] = [];
  request.on('data', (piece: Buffer) => pieces.push(piece));
  request.on('end', () => {
    const { apiVersion, kind, request: review } = JSON.parse(Buffer.concat(pieces).toString());
    const decision = { uid: review.uid, allowed: true, ...(request.url?.startsWith('/mutate') && PATCH) };
    response.setHeader('content-type', 'application/json');
    response.end(JSON.stringify({ apiVersion, kind, response: decision }));
  });
});
server.listen(0, '127.0.0.1', () => process.stdout.write(`${(server.address() as AddressInfo).port}\n`));
