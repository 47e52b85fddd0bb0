import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Browser } from '../kit/browser.ts';

const PICTURES = join(import.meta.dirname, '..', '..', '..', '.build', 'console');
export const WIDE = { width: 1280, height: 800 };
const PHONE = { width: 390, height: 844 };

/** Saves screenshots for inspection after the test, and checks that the page fits a phone. */
export async function takePictures(browser: Browser, name: string): Promise<void> {
  await mkdir(PICTURES, { recursive: true });
  await browser.look(WIDE);
  await browser.screenshot(join(PICTURES, `${name}.png`));
  await browser.look({ ...PHONE, scheme: 'dark' });
  // A page that is too wide makes `innerWidth` larger, too.
  const overflow = (await browser.evaluate<number>('document.documentElement.scrollWidth')) - PHONE.width;
  assert.ok(overflow <= 0, `${name} is ${overflow} pixels too wide for a phone`);
  await browser.screenshot(join(PICTURES, `${name}-phone-dark.png`));
  const lines = `[...document.querySelectorAll('.diff span')]`;
  const isColoured = await browser.evaluate(`${lines}.every((line) => line.scrollWidth <= line.clientWidth)`);
  assert.ok(isColoured, `${name}: long lines of a difference are coloured to their ends`);
  await browser.look(WIDE);
}
