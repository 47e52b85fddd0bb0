/** Returns how an advised command begins, so that it runs with the same rights as the current one. */
export const programName = (environment: NodeJS.ProcessEnv): string =>
  environment['SUDO_USER'] ? 'sudo keelson' : 'keelson';
