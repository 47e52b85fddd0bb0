import { isYamlNull, parseYamlTrees, type YamlTree } from '../apiserver/scheme/yaml-tree.ts';

/** The form of a value: a scalar, a list of one form, or a mapping in which `*` stands for any key. */
type Shape = 'string' | 'boolean' | [Shape] | { readonly [key: string]: Shape };

const strings = (...names: readonly string[]): Record<string, Shape> =>
  Object.fromEntries(names.map((name) => [name, 'string']));

const CLUSTER: Shape = {
  ...strings('server', 'certificate-authority', 'certificate-authority-data', 'tls-server-name', 'proxy-url'),
  'insecure-skip-tls-verify': 'boolean',
};
const USER: Shape = {
  ...strings('client-certificate', 'client-certificate-data', 'client-key', 'client-key-data'),
  ...strings('token', 'tokenFile', 'username', 'password', 'as', 'as-uid'),
  'as-groups': ['string'],
  'as-user-extra': { '*': ['string'] },
  exec: { command: 'string', args: ['string'], env: [strings('name', 'value')], provideClusterInfo: 'boolean' },
};
const KUBECONFIG: Shape = {
  clusters: [{ cluster: CLUSTER }],
  users: [{ user: USER }],
  contexts: [{ context: strings('namespace') }],
};

/** Returns the first value of a wrong type, with its line. Like kubectl, it ignores unknown keys. Errors: YamlError. */
export function findShapeProblem(text: string): string | undefined {
  const [root] = parseYamlTrees(text);
  return root && problemsIn(root, KUBECONFIG, 'a kubeconfig')[0];
}

function problemsIn(tree: YamlTree, shape: Shape | undefined, name: string): readonly string[] {
  const expect = (what: string): readonly string[] => [`line ${tree.line}: ${name} must be a ${what}`];
  if (shape === undefined || isYamlNull(tree)) return [];
  if (typeof shape === 'string') return tree.type === 'scalar' && typeof tree.value === shape ? [] : expect(shape);
  if (Array.isArray(shape))
    return tree.type === 'list'
      ? tree.items.flatMap((item) => problemsIn(item, shape[0], `an item of ${name}`))
      : expect('list');
  if (tree.type !== 'map') return expect('mapping');
  return tree.entries.flatMap(({ name: key, value }) =>
    problemsIn(value, shape[Object.hasOwn(shape, key) ? key : '*'], key),
  );
}
