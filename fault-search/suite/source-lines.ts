import { isAbsolute } from 'node:path';
import type { SeenWrite } from './fault.ts';
import { moduleOf } from './go-packages.ts';

type Place = Pick<SeenWrite, 'site' | 'stack'>;

/**
 * Returns the function that translates the lines which the hook of a package's binary sends: the site, and the stack
 * with one line per call. Equal stacks share one result.
 */
export function locatorFor(directory: string): (site: string, stack: string) => Place {
  const module = moduleOf(directory);
  // With -trimpath, a file's name begins with the path of its module.
  const absolute = (line: string): string =>
    !isAbsolute(line) && module !== undefined && line.startsWith(`${module.path}/`)
      ? module.root + line.slice(module.path.length)
      : line;
  const known = new Map<string, Place>();
  return (site, stack) => {
    const key = `${site}\n${stack}`;
    const place = known.get(key) ?? {
      site: shorten(absolute(site)),
      stack: stack.split('\n').filter(Boolean).map(absolute),
    };
    known.set(key, place);
    return place;
  };
}

/** Makes a path in the text relative to the working directory, if it is below that. */
export const shorten = (text: string): string => text.replace(`${process.cwd()}/`, '');
