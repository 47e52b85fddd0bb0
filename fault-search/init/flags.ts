import { CHAOS_TEST_FLAGS, TEST_FILE } from '../flags.ts';

const { deploy, setup, env } = CHAOS_TEST_FLAGS;
const repeated = { type: deploy.type, separator: deploy.separator };

/** The flags of `keelson chaos init`. */
export const CHAOS_INIT_FLAGS = {
  deploy: {
    ...repeated,
    value: 'PATH',
    help: "the operator's manifests (default: config/default, or those that are found); repeatable",
  },
  sample: {
    type: 'text',
    value: 'FILE',
    help: 'custom resource to test with (default: the first that works, beginning with those that a kustomization names)',
  },
  setup: { ...repeated, value: setup.value, help: setup.help },
  env: { ...repeated, value: env.value, help: env.help },
  'pod-wait': { type: 'duration', default: '33s', help: 'longest pause of a program that polls its Pods' },
  timeout: { type: 'duration', default: '5m', help: 'limit for trying the variations with the program' },
  force: { type: 'switch', help: `replace ${TEST_FILE}` },
} as const;
