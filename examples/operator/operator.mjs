// An operator for the Database kind of crd.yaml. Each Database gets:
//   - a ConfigMap NAME-data, which stands for its storage. A finalizer deletes it with the Database.
//   - a Secret with a random password. Deleting the Secret rotates the password.
// It is correct unless --bug names one of the bugs below. Usage: node operator.mjs [--bug NAME]
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { call, elect, informer } from './client.mjs';

const BUGS = ['double-create', 'missed-delete', 'stale-delete', 'early-finalizer', 'no-fencing', 'crash-on-410'];
const { bug } = parseArgs({ options: { bug: { type: 'string' } } }).values;
if (bug !== undefined && !BUGS.includes(bug)) throw new Error(`--bug must be one of ${BUGS.join(', ')}`);

const DATABASES = '/apis/example.com/v1/namespaces/default/databases';
const CONFIGMAPS = '/api/v1/namespaces/default/configmaps';
const SECRETS = '/api/v1/namespaces/default/secrets';
const FINALIZER = 'example.com/storage';

async function reconcile(name) {
  const cached = databases.get(name);
  // BUG: the cache may show an earlier Database of this name, and the storage may belong to its successor.
  if (bug === 'stale-delete' && cached?.metadata.deletionTimestamp) return finalize(cached);

  let database = await call('GET', `${DATABASES}/${name}`);
  if (database === undefined) return;
  if (database.metadata.deletionTimestamp) return finalize(database);
  if (!database.metadata.finalizers?.includes(FINALIZER)) database = await setFinalizers(database, [FINALIZER]);

  if ((await call('GET', `${CONFIGMAPS}/${name}-data`)) === undefined)
    await write('POST', CONFIGMAPS, { metadata: { name: `${name}-data`, labels: { database: name } } });

  const secretName = await ensureSecret(database);
  if (database.status?.secretName !== secretName)
    await write('PUT', `${DATABASES}/${name}/status`, { ...database, status: { secretName } });
}

async function ensureSecret({ apiVersion, kind, metadata: { name, uid }, status }) {
  const secretName = status?.secretName ?? `${name}-password`;
  if ((await call('GET', `${SECRETS}/${secretName}`)) !== undefined) return secretName;
  // BUG: only the status remembers a generated name. If the status is not written, the next attempt creates another.
  const naming = bug === 'double-create' ? { generateName: `${name}-password-` } : { name: secretName };
  const secret = await write('POST', SECRETS, {
    metadata: { ...naming, labels: { database: name }, ownerReferences: [{ apiVersion, kind, name, uid }] },
    stringData: { password: randomBytes(12).toString('hex') },
  });
  return secret.metadata.name;
}

async function finalize(database) {
  const deleteStorage = () => write('DELETE', `${CONFIGMAPS}/${database.metadata.name}-data`);
  if (bug === 'early-finalizer') {
    // BUG: without the finalizer, nothing records that the storage still has to be deleted.
    await setFinalizers(database, []);
    await deleteStorage();
  } else {
    await deleteStorage();
    await setFinalizers(database, []);
  }
}

function setFinalizers(database, finalizers) {
  const metadata = { ...database.metadata, finalizers };
  return write('PUT', `${DATABASES}/${metadata.name}`, { ...database, metadata });
}

function write(method, path, body) {
  if (!isLeader()) throw new Error('no longer the leader');
  console.log(method, path);
  return call(method, path, body);
}

const queue = new Set();
const enqueue = ({ metadata }) => queue.add(metadata.name);
const enqueueOwner = ({ metadata }) => metadata.labels?.database && queue.add(metadata.labels.database);

const databases = informer(DATABASES, {
  onChange: enqueue,
  onExpired() {
    // BUG: any watch can expire. The client has to list again.
    if (bug === 'crash-on-410') throw new Error('the watch of databases failed: 410 Gone');
  },
});
informer(SECRETS, {
  onChange: enqueueOwner,
  // BUG: a deletion does not always arrive as an event (client-go's DeletedFinalStateUnknown).
  onVanished: bug === 'missed-delete' ? () => {} : enqueueOwner,
});

let wasElected = false;
const holdsLease = elect('database-operator', () => {
  console.log('became the leader');
  wasElected = true;
  for (const database of databases.values()) enqueue(database);
});
// BUG: a leader that cannot renew its Lease has to stop, because another replica takes over.
const isLeader = () => (bug === 'no-fencing' ? wasElected : holdsLease());

for (;;) {
  const [name] = queue;
  if (name === undefined || !isLeader()) {
    await sleep(20);
    continue;
  }
  queue.delete(name);
  await reconcile(name).catch((error) => {
    console.error(`reconcile ${name}: ${error.message}`);
    setTimeout(() => queue.add(name), 100);
  });
}
