import type { XmlElement } from '@rgrove/parse-xml';

/** References to control characters. XML 1.0 forbids most, but S3 lists a foreign key that has one in this way. */
const CONTROL_REFERENCE = /&#(?:x0*1?[\da-f]|0*(?:[12]?\d|3[01]));/gi;

/** Returns the root element of a document, or undefined if the text is not XML. */
export async function parseDocument(text: string): Promise<XmlElement | undefined> {
  if (text === '') return undefined;
  const { parseXml } = await import('@rgrove/parse-xml');
  try {
    // S3 sends spaces while it completes a multipart upload.
    return parseXml(text.trimStart().replaceAll(CONTROL_REFERENCE, '\ufffd')).root ?? undefined;
  } catch {
    return undefined;
  }
}

/** Returns the child elements with this name. */
export function childrenOf(parent: XmlElement | undefined, name: string): readonly XmlElement[] {
  return (parent?.children ?? []).filter((child): child is XmlElement => 'children' in child && child.name === name);
}

/** Returns the text of the first child element with this name, if any. */
export function textIn(parent: XmlElement | undefined, name: string): string | undefined {
  return childrenOf(parent, name)[0]?.text;
}
