export type Version = readonly [major: number, minor: number, patch: number];

/** Returns the first version in a text such as `containerd://2.1.9+ds1`. */
export function versionIn(text: string): Version | undefined {
  const found = /(\d{1,9})\.(\d{1,9})\.(\d{1,9})/.exec(text);
  return found === null ? undefined : [Number(found[1]), Number(found[2]), Number(found[3])];
}

/** Reports whether the first version precedes the second. */
export const isOlder = (one: Version, other: Version): boolean =>
  (one[0] - other[0] || one[1] - other[1] || one[2] - other[2]) < 0;
