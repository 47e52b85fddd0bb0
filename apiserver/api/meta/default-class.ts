interface Named {
  readonly metadata: { readonly name?: string | undefined; readonly creationTimestamp?: string | null | undefined };
}

/** Returns the newest of several default classes, breaking ties by name. */
export const newestOf = <T extends Named>(classes: readonly T[]): string | undefined =>
  [...classes].sort((a, b) => {
    const older = a.metadata.creationTimestamp ?? '';
    const newer = b.metadata.creationTimestamp ?? '';
    if (older !== newer) return older < newer ? 1 : -1;
    return (a.metadata.name ?? '') < (b.metadata.name ?? '') ? -1 : 1;
  })[0]?.metadata.name;
