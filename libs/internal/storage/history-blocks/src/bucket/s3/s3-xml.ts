/** Reads the XML responses of S3, whose inner elements have no attributes and never contain themselves. */
import { bucketUnavailable } from '../bucket-fault.ts';
import type { StoredObject } from '../bucket.ts';

const ENTITIES: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" };
const ENTITY = /&(amp|lt|gt|quot|apos|#\d{1,6}|#x[\da-fA-F]{1,5});/g;

export interface ListingPage {
  /** Each name is a whole key. */
  readonly objects: readonly StoredObject[];
  /** The continuation token. Undefined on the last page. */
  readonly next: string | undefined;
}

/** Returns the text of the first element `name`. */
export function elementText(xml: string, name: string): string | undefined {
  const [content] = findElements(xml, name);
  return content?.replaceAll(ENTITY, (_, entity: string) => {
    return ENTITIES[entity] ?? String.fromCodePoint(Number(entity.replace('#', '0')));
  });
}

export function escapeXml(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
}

/** @throws {Fault} `unavailable` unless `xml` is a complete listing. A web page is no empty listing. */
export function parseListing(xml: string): ListingPage {
  const objects = Array.from(findElements(xml, 'Contents'), (entry) => ({
    name: elementText(entry, 'Key') ?? '',
    bytes: Number(elementText(entry, 'Size') || NaN),
  }));
  const isTruncated = elementText(xml, 'IsTruncated') === 'true';
  const next = isTruncated ? (elementText(xml, 'NextContinuationToken') ?? '') : undefined;
  const areValid = objects.every(
    ({ name, bytes }) => name !== '' && Number.isSafeInteger(bytes) && bytes >= 0,
  );
  if (!xml.includes('</ListBucketResult>') || !areValid || next === '')
    throw bucketUnavailable(
      'the response is not a ListObjectsV2 result; check that the endpoint serves the S3 API',
    );
  return { objects, next };
}

function* findElements(xml: string, name: string): Generator<string> {
  const tag = `<${name}>`;
  let start = xml.indexOf(tag);
  while (start >= 0) {
    const end = xml.indexOf(`</${name}>`, start);
    if (end < 0) return;
    yield xml.slice(start + tag.length, end);
    start = xml.indexOf(tag, end);
  }
}
