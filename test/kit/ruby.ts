import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { clientAt } from './cluster.ts';
import { TRIPLET } from './python.ts';

/** Returns the command, arguments and environment for Debian's Ruby and its libraries in the clients folder. */
export function ruby(): {
  readonly command: string;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
} {
  const root = clientAt('ruby');
  const [own, machines] = [join(root, 'usr/lib/ruby'), join(root, 'usr/lib', TRIPLET)];
  const gems = join(machines, 'rubygems-integration/3.1.0');
  return {
    command: join(root, 'usr/bin/ruby3.1'),
    // Otherwise Ruby would look for gems in the system folders.
    args: ['--disable-gems'],
    env: {
      RUBYLIB: [
        ...foldersIn(join(root, 'usr/share/rubygems-integration/all/gems')).map((gem) => join(gem, 'lib')),
        ...foldersIn(join(gems, 'gems')).map((gem) => join(gem, 'lib')),
        ...foldersIn(join(gems, 'extensions')).flatMap((platform) => foldersIn(join(platform, '3.1.0'))),
        ...[join(own, 'vendor_ruby'), join(machines, 'ruby/vendor_ruby/3.1.0'), join(machines, 'ruby/vendor_ruby')],
        ...[join(own, '3.1.0'), join(machines, 'ruby/3.1.0')],
      ].join(':'),
      LD_LIBRARY_PATH: [machines, join(root, 'lib', TRIPLET)].join(':'),
    },
  };
}

const foldersIn = (folder: string): readonly string[] =>
  existsSync(folder) ? readdirSync(folder).map((name) => join(folder, name)) : [];
