/**
 * Every variable, file and default path that the start scripts of etcd's and Bitnami's images use, and its fate in
 * Keelson's image. etcd's own variables are the member's settings. docs/reference/image-settings.md is generated from it.
 * Sources: etcd's Dockerfile; bitnami/containers, bitnami/etcd 3.5 and 3.6: the Dockerfile, etcd-env.sh, libetcd.sh,
 * entrypoint.sh, setup.sh, run.sh and healthcheck.sh.
 */

export const ETCD_WORKING_DIR = '/var/lib/etcd';
export const BITNAMI = {
  workingDir: '/opt/bitnami/etcd',
  dataDir: '/bitnami/etcd/data',
  volumes: ['/bitnami', '/bitnami/etcd', '/bitnami/etcd/data'],
  /** The first that exists applies. */
  files: ['/opt/bitnami/etcd/conf/etcd.yaml', '/opt/bitnami/etcd/conf.default/etcd.yaml'],
  /** Bitnami's manual and chart have mounted configuration files here, although its scripts do not read them. */
  unreadFiles: [
    '/opt/bitnami/etcd/conf/etcd.conf.yml',
    '/opt/bitnami/etcd/conf/etcd.yml',
    '/opt/bitnami/Etcd/conf/etcd.conf.yml',
  ],
  prefix: 'ETCD_CFG_',
} as const;

export type ImageRow = { readonly names: readonly string[]; readonly text: string } & (
  | { readonly fate: 'takes effect' | 'harmless' }
  /** `text` is the remedy. With `needsEmpty`, the variable matters only while there is no data. */
  | { readonly fate: 'rejected'; readonly when: (value: string) => boolean; readonly needsEmpty?: true }
);

const isYes = (value: string): boolean => /^(1|yes|true)$/i.test(value);

/** The variables that Bitnami's scripts replace with the content of the file in NAME_FILE, apart from the password. */
export const FROM_FILES = [
  ...['ETCD_NAME', 'ETCD_LOG_LEVEL', 'ETCD_LISTEN_CLIENT_URLS', 'ETCD_ADVERTISE_CLIENT_URLS', 'ETCD_LISTEN_PEER_URLS'],
  ...['ETCD_INITIAL_ADVERTISE_PEER_URLS', 'ETCD_INITIAL_CLUSTER', 'ETCD_INITIAL_CLUSTER_STATE'],
  ...['ETCD_INITIAL_CLUSTER_TOKEN', 'ETCD_AUTO_TLS', 'ETCD_CERT_FILE', 'ETCD_KEY_FILE', 'ETCD_TRUSTED_CA_FILE'],
  ...['ETCD_CLIENT_CERT_AUTH', 'ETCD_PEER_AUTO_TLS', 'ETCD_EXTRA_AUTH_FLAGS', 'ALLOW_NONE_AUTHENTICATION'],
  ...['ETCD_START_FROM_SNAPSHOT', 'ETCD_DISASTER_RECOVERY'],
] as const;

/** Variables whose NAME_FILE form is as harmless as they are. */
const withFiles = (...names: readonly string[]): readonly string[] => names.flatMap((name) => [name, `${name}_FILE`]);

export const IMAGE_VARIABLES: readonly ImageRow[] = [
  {
    names: [`${BITNAMI.prefix}*`],
    fate: 'takes effect',
    text: 'For example, ETCD_CFG_LOG_LEVEL sets the option log-level. An unknown option is rejected.',
  },
  {
    names: FROM_FILES.map((name) => `${name}_FILE`),
    fate: 'takes effect',
    text: 'Each names a file with the value of a variable: for example, ETCD_NAME_FILE sets ETCD_NAME.',
  },
  {
    names: ['ETCD_ROOT_PASSWORD_FILE'],
    fate: 'takes effect',
    text: 'Enables authentication, even if the member uses a configuration file.',
  },
  { names: ['ETCD_EXTRA_AUTH_FLAGS'], fate: 'takes effect', text: 'Adds flags to the health check.' },
  {
    names: ['ETCD_ROOT_PASSWORD'],
    fate: 'rejected',
    when: () => true,
    text: 'put the password in a file, and set ETCD_ROOT_PASSWORD_FILE',
  },
  {
    names: ['ALLOW_NONE_AUTHENTICATION'],
    fate: 'rejected',
    when: (value) => !isYes(value),
    text: 'set it to yes, or set ETCD_ROOT_PASSWORD_FILE',
  },
  {
    names: ['ETCD_START_FROM_SNAPSHOT'],
    fate: 'rejected',
    when: isYes,
    needsEmpty: true,
    text: 'restore the snapshot into the empty volume with keelson snapshot restore',
  },
  {
    names: ['ETCD_DISASTER_RECOVERY'],
    fate: 'rejected',
    when: isYes,
    text: 'unset it, and use ETCD_BACKUP_URL and ETCD_RESTORE_TO',
  },
  {
    names: withFiles(
      'ETCD_INIT_SNAPSHOT_FILENAME',
      'ETCD_INIT_SNAPSHOTS_DIR',
      'ETCD_SNAPSHOTS_DIR',
      'ETCD_SNAPSHOT_HISTORY_LIMIT',
    ),
    fate: 'harmless',
    text: "They configure only Bitnami's scripts for snapshots and restores.",
  },
  {
    names: [
      ...withFiles('ETCD_ON_K8S', 'ETCD_CLUSTER_DOMAIN', 'ETCD_DISABLE_STORE_MEMBER_ID', 'ETCD_DISABLE_PRESTOP'),
      ...withFiles('ETCD_PREUPGRADE_START_DELAY'),
      ...['MY_STS_NAME', 'MY_POD_NAME'],
    ],
    fate: 'harmless',
    text: "They control how Bitnami's scripts add and remove members. Declared members join by themselves.",
  },
  {
    names: [
      ...[
        'BITNAMI_ROOT_DIR',
        'BITNAMI_VOLUME_DIR',
        'ETCD_BASE_DIR',
        'ETCD_VOLUME_DIR',
        'ETCD_BIN_DIR',
        'ETCD_CONF_DIR',
      ],
      ...['ETCD_DEFAULT_CONF_DIR', 'ETCD_TMP_DIR', 'ETCD_CONF_FILE', 'ETCD_NEW_MEMBERS_ENV_FILE'],
      ...['ETCD_DAEMON_USER', 'ETCD_DAEMON_GROUP'],
    ],
    fate: 'harmless',
    text: "Bitnami's scripts overwrite them, so they had no effect there either.",
  },
  {
    names: ['BITNAMI_DEBUG', 'MODULE', 'ETCD_PID_FILE', ...withFiles('ETCDCTL_API')],
    fate: 'harmless',
    text: "They affect only Bitnami's scripts.",
  },
  { names: ['ETCD_ENABLE_V2'], fate: 'harmless', text: 'It causes a warning. Clients of the v2 API get an error.' },
];

export const IMAGE_PATHS: readonly ImageRow[] = [
  { names: BITNAMI.files, fate: 'takes effect', text: 'The first that exists is read as a configuration file.' },
  {
    names: BITNAMI.unreadFiles,
    fate: 'harmless',
    text: 'The member ignores these files, with a warning, unless --config-file names one of them.',
  },
  {
    names: BITNAMI.volumes,
    fate: 'takes effect',
    text: `If one of them is a volume, a member without data creates its store in ${BITNAMI.dataDir}.`,
  },
  {
    names: [ETCD_WORKING_DIR, '/', BITNAMI.workingDir],
    fate: 'takes effect',
    text: 'The member searches them for existing data, because they are the working directories of other etcd images.',
  },
  {
    names: ['/opt/bitnami/scripts/etcd/healthcheck.sh'],
    fate: 'takes effect',
    text: 'Checks the health of the member.',
  },
  {
    names: ['entrypoint.sh', 'run.sh', 'setup.sh', 'snapshot.sh', 'prestop.sh', 'preupgrade.sh'],
    fate: 'rejected',
    when: () => true,
    text: 'a container that runs one of these scripts fails to start. Set its command to `etcd`, which runs Keelson',
  },
  {
    names: ['/snapshots', '/init-snapshot', `${BITNAMI.dataDir}/new_member_envs`, `${BITNAMI.dataDir}/member_id`],
    fate: 'harmless',
    text: 'They are neither read nor changed.',
  },
];
