import { createRequire } from 'node:module';

type Yaml = typeof import('yaml');

let library: Yaml | undefined;

/**
 * Returns the YAML library, loaded on first use: most servers never see YAML, and it costs memory and much of the
 * startup time.
 */
export function yaml(): Yaml {
  library ??= createRequire(import.meta.url)('yaml') as Yaml;
  return library;
}
