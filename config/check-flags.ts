/** The most nodes that get Pods in one check. */
export const MAX_CHECKED_NODES = 500;

/** The flags of `keelson check`. */
export const CHECK_FLAGS = {
  kubeconfig: { type: 'file', help: 'kubeconfig of an administrator (default: KUBECONFIG, then ~/.kube/config)' },
  context: { type: 'text', value: 'NAME', help: 'the context of the kubeconfig (default: its current context)' },
  'data-dir': {
    type: 'directory',
    help: "the data directory of `keelson up` or of a master (default: this machine's master, if there is no kubeconfig)",
  },
  nodes: { type: 'list', value: 'NAMES', help: 'the nodes to check (default: all, or a sample)' },
  sample: {
    type: 'integer',
    min: 1,
    max: MAX_CHECKED_NODES,
    help: 'without --nodes, the most nodes that get Pods',
    default: '20',
  },
  image: {
    type: 'text',
    value: 'IMAGE',
    help: "an image of busybox (default: KEELSON_CHECK_IMAGE, then Docker Hub's)",
  },
  'image-pull-policy': {
    type: 'text',
    value: 'POLICY',
    help: 'Always, or for an imported image, IfNotPresent or Never',
    choices: ['Always', 'IfNotPresent', 'Never'],
    default: 'Always',
  },
  timeout: {
    type: 'duration',
    help: 'how long a Pod may take to start; an error may last an eighth of that',
    default: '2m',
  },
} as const;
