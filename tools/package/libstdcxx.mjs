// RocksDB's binary needs one symbol that the libstdc++ of RHEL 9 lacks: GCC 12 gave std::condition_variable::wait a new
// version, through which pthread_cancel can unwind. Nothing here cancels threads, and every libstdc++ still has the old
// version, so the packages ask for that. Source of the format: the LSB's chapter on symbol versioning.

const SYMBOL = '_ZNSt18condition_variable4waitERSt11unique_lockISt5mutexE';
const [NEW, OLD] = ['GLIBCXX_3.4.30', 'GLIBCXX_3.4.11'];
const SECTION = { symbols: 11, needs: 0x6fff_fffe, versions: 0x6fff_ffff };

/**
 * Changes a 64-bit, little-endian ELF library in place. Errors: Error if another symbol needs the new version.
 * @param {Buffer} elf
 */
export function allowOlderLibstdcxx(elf) {
  const first = Number(elf.readBigUInt64LE(0x28));
  const sections = Array.from({ length: elf.readUInt16LE(0x3c) }, (_, i) => first + i * 64).map((at) => ({
    type: elf.readUInt32LE(at + 4),
    start: Number(elf.readBigUInt64LE(at + 24)),
    size: Number(elf.readBigUInt64LE(at + 32)),
    link: elf.readUInt32LE(at + 40),
  }));
  const [symbols, needs, versions] = Object.values(SECTION).map((type) => sections.find((one) => one.type === type));
  if (symbols === undefined || needs === undefined || versions === undefined) return;
  /** @param {number} at the place of an offset into the table of strings */
  const nameAt = (at) => {
    const start = (sections[symbols.link]?.start ?? 0) + elf.readUInt32LE(at);
    return elf.toString('latin1', start, elf.indexOf(0, start));
  };
  const entries = chain(elf, needs.start).flatMap((library) => chain(elf, library + elf.readUInt32LE(library + 8)));
  const [newer, older] = [NEW, OLD].map((name) => entries.find((at) => nameAt(at + 8) === name));
  if (newer === undefined) return;
  const users = Array.from({ length: versions.size / 2 }, (_, i) => i)
    .filter((i) => elf.readUInt16LE(versions.start + i * 2) === elf.readUInt16LE(newer + 6))
    .map((i) => nameAt(symbols.start + i * 24));
  if (older === undefined || users.join() !== SYMBOL) throw new Error(`RHEL 9 lacks ${NEW} for ${users.join(', ')}`);
  // The hash and the name.
  for (const field of [0, 8]) elf.writeUInt32LE(elf.readUInt32LE(older + field), newer + field);
}

/**
 * Returns the places of a list's entries, each of which ends with the distance to the next.
 * @param {Buffer} elf @param {number} at @returns {number[]}
 */
function chain(elf, at) {
  const distance = elf.readUInt32LE(at + 12);
  return distance === 0 ? [at] : [at, ...chain(elf, at + distance)];
}
