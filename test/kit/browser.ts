import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Readable, Writable } from 'node:stream';
import { TRIPLET } from './python.ts';
import { eventually } from './wait.ts';

interface Answer {
  readonly id?: number;
  readonly method?: string;
  readonly params?: {
    readonly exceptionDetails?: unknown;
    readonly entry?: { readonly level: string; readonly text: string };
  };
  readonly result?: unknown;
  readonly error?: { readonly message: string };
}

/** Returns Debian's Chromium from the clients folder, or undefined if it is missing or does not run. */
export function chromium(): { readonly path: string; readonly env: NodeJS.ProcessEnv } | undefined {
  const root = join(process.env['KEELSON_TEST_CLIENTS'] ?? '', 'chromium');
  const path = join(root, 'usr', 'lib', 'chromium', 'chromium-headless-shell');
  if (!existsSync(path)) return undefined;
  const folders = [`usr/lib/${TRIPLET}`, `lib/${TRIPLET}`, `usr/lib/${TRIPLET}/pulseaudio`];
  const libraries = folders.map((folder) => join(root, folder)).join(':');
  const env = { ...process.env, LD_LIBRARY_PATH: libraries };
  const blank = spawnSync(path, [...FLAGS, '--dump-dom', 'about:blank'], { env, stdio: 'ignore', timeout: 60_000 });
  return blank.status === 0 ? { path, env } : undefined;
}

/** Chromium's sandbox does not run as root. The browser only opens local pages. */
const FLAGS = ['--no-sandbox', '--disable-gpu'];

const KEY_CODES = { Tab: 9, Enter: 13, Escape: 27, ArrowDown: 40 } as const;

/** The text by which a test finds a control. */
const NAME_OF = `(each) => (each.getAttribute('aria-label') ?? (each.labels?.[0] ?? each).textContent).trim()`;

/** A headless Chromium, driven through its DevTools protocol over pipes. */
export class Browser {
  readonly #process: ChildProcess;
  readonly #pending = new Map<number, (answer: Answer) => void>();
  /** Errors that the page's console and the browser reported. */
  readonly problems: string[] = [];
  #ids = 0;
  #session: string | undefined;

  private constructor(path: string, profile: string, env: NodeJS.ProcessEnv) {
    const flags = [...FLAGS, '--remote-debugging-pipe', `--user-data-dir=${profile}`, 'about:blank'];
    this.#process = spawn(path, flags, { stdio: ['ignore', 'ignore', 'ignore', 'pipe', 'pipe'], env });
    let text = '';
    const output = this.#process.stdio[4] as Readable;
    output.setEncoding('utf8').on('data', (piece: string) => {
      text += piece;
      const messages = text.split('\0');
      text = messages.pop() ?? '';
      for (const message of messages) this.#receive(JSON.parse(message) as Answer);
    });
  }

  static async start(path: string, profile: string, env: NodeJS.ProcessEnv = process.env): Promise<Browser> {
    const browser = new Browser(path, profile, env);
    await browser.#openTab();
    return browser;
  }

  /** Runs `work` in a new tab, closes that, and returns to the present one. */
  async inOtherTab(work: () => Promise<void>): Promise<void> {
    const first = this.#session;
    const targetId = await this.#openTab();
    try {
      await work();
    } finally {
      this.#session = undefined;
      await this.send('Target.closeTarget', { targetId });
      this.#session = first;
    }
  }

  async #openTab(): Promise<string> {
    this.#session = undefined;
    const { targetId } = await this.send<{ targetId: string }>('Target.createTarget', { url: 'about:blank' });
    const attached = await this.send<{ sessionId: string }>('Target.attachToTarget', { targetId, flatten: true });
    this.#session = attached.sessionId;
    for (const domain of ['Page', 'Runtime', 'Log']) await this.send(`${domain}.enable`);
    return targetId;
  }

  async send<T>(method: string, params: object = {}): Promise<T> {
    const id = ++this.#ids;
    const answer = new Promise<Answer>((resolve, reject) => {
      const timer = setTimeout(() => reject(new Error(`${method}: no answer from the browser`)), 30_000);
      this.#pending.set(id, (message) => {
        clearTimeout(timer);
        resolve(message);
      });
    });
    const sessionId = this.#session;
    const request = { id, method, params, ...(sessionId !== undefined && { sessionId }) };
    (this.#process.stdio[3] as Writable).write(`${JSON.stringify(request)}\0`);
    const { result, error } = await answer;
    if (error !== undefined) throw new Error(`${method}: ${error.message}`);
    return result as T;
  }

  open(url: string): Promise<void> {
    return this.send('Page.navigate', { url });
  }

  /** Reloads the page, and waits until the old one is gone. */
  async reload(): Promise<void> {
    await this.evaluate('isOld = true; location.reload()');
    await this.until('!window.isOld');
  }

  /** Waits until an expression in the page is true. */
  async until(expression: string): Promise<void> {
    await eventually(expression, () => this.evaluate<boolean>(`Boolean(${expression})`), { timeoutMs: 60_000 });
  }

  /** The value of an expression in the page. */
  async evaluate<T>(expression: string): Promise<T> {
    const { result, exceptionDetails } = await this.send<{
      readonly result: { readonly value: T };
      readonly exceptionDetails?: { readonly exception?: { readonly description?: string } };
    }>('Runtime.evaluate', { expression, awaitPromise: true, returnByValue: true });
    if (exceptionDetails !== undefined) throw new Error(exceptionDetails.exception?.description ?? 'the page threw');
    return result.value;
  }

  /** Waits until the page's text matches. With a timeout of 0, it must match already. */
  async waitFor(pattern: RegExp, timeoutMs = 60_000): Promise<void> {
    let text = '';
    const seen = async (): Promise<boolean> => {
      text = await this.evaluate<string>('document.body.innerText');
      return pattern.test(text);
    };
    await eventually(`the page shows ${pattern}`, seen, { timeoutMs }).catch((error: unknown) => {
      throw new Error(`${String(error)}; it shows:\n${text}`);
    });
  }

  /** Clicks the first button, link or summary that has this text or this accessible name. */
  async click(text: string): Promise<void> {
    await this.evaluate(`${await this.#find(text)}.click()`);
  }

  /** Clicks twice with the mouse at the place of such an element. `between` runs after the first click. */
  async doubleClick(text: string, between = async (): Promise<void> => {}): Promise<void> {
    const place = await this.evaluate<object>(`{
      const element = ${await this.#find(text)};
      element.scrollIntoView({ block: 'nearest' });
      const { x, y, width, height } = element.getBoundingClientRect();
      ({ x: x + width / 2, y: y + height / 2 });
    }`);
    for (const clickCount of [1, 2]) {
      for (const type of ['mousePressed', 'mouseReleased'])
        await this.send('Input.dispatchMouseEvent', { type, ...place, button: 'left', clickCount });
      if (clickCount === 1) await between();
    }
  }

  /** Presses Tab until such an element, or the input with this label, has the focus. */
  async tabTo(text: string): Promise<void> {
    await this.#find(text);
    for (let presses = 0; presses < 100; presses++) {
      if ((await this.evaluate(`(${NAME_OF})(document.activeElement)`)) === text) return;
      await this.press('Tab');
    }
    throw new Error(`Tab does not reach "${text}"`);
  }

  /** Waits for an element, and returns the expression that finds it. */
  async #find(text: string): Promise<string> {
    const all = `[...document.querySelectorAll('button, a, summary, input, select')]`;
    const find = `${all}.find((each) => (${NAME_OF})(each) === ${JSON.stringify(text)})`;
    await this.until(find);
    return find;
  }

  async press(key: keyof typeof KEY_CODES): Promise<void> {
    const code = { key, code: key, windowsVirtualKeyCode: KEY_CODES[key], ...(key === 'Enter' && { text: '\r' }) };
    for (const type of ['keyDown', 'keyUp']) await this.send('Input.dispatchKeyEvent', { type, ...code });
  }

  /** Types into the input that has the focus. */
  type(text: string): Promise<void> {
    return this.send('Input.insertText', { text });
  }

  async look(view: {
    readonly width: number;
    readonly height: number;
    readonly scheme?: 'light' | 'dark';
  }): Promise<void> {
    const { width, height, scheme = 'light' } = view;
    const size = { width, height, deviceScaleFactor: 1, mobile: width < 600 };
    await this.send('Emulation.setDeviceMetricsOverride', size);
    await this.send('Emulation.setEmulatedMedia', { features: [{ name: 'prefers-color-scheme', value: scheme }] });
  }

  async screenshot(path: string): Promise<void> {
    const { data } = await this.send<{ readonly data: string }>('Page.captureScreenshot', { format: 'png' });
    await writeFile(path, Buffer.from(data, 'base64'));
  }

  async close(): Promise<void> {
    const ended = new Promise((resolve) => this.#process.once('exit', resolve));
    this.#process.kill('SIGKILL');
    await ended;
  }

  #receive(message: Answer): void {
    if (message.id !== undefined) {
      this.#pending.get(message.id)?.(message);
      this.#pending.delete(message.id);
    } else if (message.method === 'Runtime.exceptionThrown') {
      this.problems.push(JSON.stringify(message.params?.exceptionDetails));
    } else if (message.method === 'Log.entryAdded' && message.params?.entry?.level === 'error') {
      this.problems.push(message.params.entry.text);
    }
  }
}
