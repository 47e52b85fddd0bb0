import { existsSync, readFileSync } from 'node:fs';
import { SourceMap } from 'node:module';

/**
 * Returns an error's text without Node's own frames, and with the lines of the sources. `--enable-source-maps` would
 * slow the start of every test.
 * @param {string} text
 */
export function withSourceLines(text) {
  return text
    .replace(/\n +at (?:.* \(|async )?node:[\w/:]+\)?/g, '')
    .replace(/file:\S*?\/dist\/(\S+)\.js:(\d+):(\d+)/g, (frame, name, line, column) => {
      const path = `dist/${name}.js.map`;
      if (!existsSync(path)) return frame;
      const entry = new SourceMap(JSON.parse(readFileSync(path, 'utf8'))).findEntry(line - 1, column - 1);
      return 'originalLine' in entry ? `${name}.ts:${entry.originalLine + 1}` : frame;
    });
}
