import { messageOf } from '../../base/error-message.ts';
import { nodeDisk } from '../../io/node/disk.ts';
import { BALANCE_LIMITS } from './limits.ts';

/** The learned servers, as a JSON array in a file. */
export interface LearnFile {
  /** The servers that the file had at the start. */
  readonly known: readonly string[];
  /** Writes the servers if they have changed, unless a write is under way. Never fails. */
  save(urls: readonly string[]): Promise<void>;
}

/** Reads the file, which need not exist. The balancer works without it, so each new failure only calls `warn`. */
export async function openLearnFile(path: string, warn: (problem: string) => void): Promise<LearnFile> {
  const known = await read(path).catch((error: unknown) => {
    warn(messageOf(error));
    return [];
  });
  let saved = JSON.stringify(known);
  let isWriting = false;
  let hasFailed = false;
  const save = async (urls: readonly string[]): Promise<void> => {
    const text = JSON.stringify(urls.toSorted());
    if (text === saved || isWriting) return;
    isWriting = true;
    try {
      await nodeDisk.writeFileAtomically(path, Buffer.from(text));
      [saved, hasFailed] = [text, false];
    } catch (error) {
      if (!hasFailed) warn(messageOf(error));
      hasFailed = true;
    }
    isWriting = false;
  };
  return { known, save };
}

async function read(path: string): Promise<readonly string[]> {
  if (!(await nodeDisk.exists(path))) return [];
  const urls: unknown = JSON.parse(Buffer.from(await nodeDisk.readFile(path)).toString());
  const isUrl = (url: unknown): boolean => typeof url === 'string' && url.startsWith('https://') && URL.canParse(url);
  if (!Array.isArray(urls) || !urls.every(isUrl)) throw new TypeError('it is not a list of https URLs');
  return urls.slice(0, BALANCE_LIMITS.maxServers);
}
