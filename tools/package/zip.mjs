import { crc32 } from 'node:zlib';

const FORMAT_VERSION = 20;
/** 1980-01-01, the format's earliest date, so that a build is reproducible. */
const DATE = 0x21;

/** Returns an uncompressed ZIP archive of a few small files with ASCII paths. @param {Map<string, Buffer>} files */
export function zip(files) {
  const entries = [];
  const index = [];
  let offset = 0;
  for (const [path, bytes] of files) {
    const name = Buffer.from(path);
    const header = sharedHeader(name, bytes);
    const entry = Buffer.concat([Buffer.from('PK\x03\x04'), header, name, bytes]);
    entries.push(entry);
    index.push(indexHeader(header, offset), name);
    offset += entry.length;
  }
  const directory = Buffer.concat(index);
  const end = Buffer.alloc(22);
  end.write('PK\x05\x06');
  end.writeUInt16LE(files.size, 8);
  end.writeUInt16LE(files.size, 10);
  end.writeUInt32LE(directory.length, 12);
  end.writeUInt32LE(offset, 16);
  return Buffer.concat([...entries, directory, end]);
}

/** Returns the fields that both an entry and the central directory have. @param {Buffer} name @param {Buffer} bytes */
function sharedHeader(name, bytes) {
  const header = Buffer.alloc(26);
  header.writeUInt16LE(FORMAT_VERSION, 0);
  header.writeUInt16LE(DATE, 8);
  header.writeUInt32LE(crc32(bytes), 10);
  header.writeUInt32LE(bytes.length, 14);
  header.writeUInt32LE(bytes.length, 18);
  header.writeUInt16LE(name.length, 22);
  return header;
}

/** Returns an entry's header in the central directory. @param {Buffer} shared @param {number} offset */
function indexHeader(shared, offset) {
  const header = Buffer.alloc(46);
  header.write('PK\x01\x02');
  header.writeUInt16LE(FORMAT_VERSION, 4);
  shared.copy(header, 6);
  header.writeUInt32LE(offset, 42);
  return header;
}
