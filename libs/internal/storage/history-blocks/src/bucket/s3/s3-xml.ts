/** Reads the XML responses of S3. */
import { EntityDecoder } from '@nodable/entities';
import { XMLParser } from 'fast-xml-parser';
import { bucketUnavailable } from '../bucket-fault.ts';
import type { StoredObject } from '../bucket.ts';

export interface ListingPage {
  /** Each name is a whole key. */
  readonly objects: readonly StoredObject[];
  /** The continuation token. Undefined on the last page. */
  readonly next: string | undefined;
}

const parser = new XMLParser({
  ignorePiTags: true,
  // A key or a token may look like a number, or end in a space.
  parseTagValue: false,
  trimValues: false,
  // The default decoder leaves numeric references, such as MinIO's `&#34;`.
  entityDecoder: new EntityDecoder(),
});

/** Returns the text of the element `name` inside the element `root`. */
export function elementText(xml: string, root: string, name: string): string | undefined {
  return childText(parseRoot(xml, root), name);
}

export function escapeXml(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
}

/** @throws {Fault} `unavailable` unless `xml` is a complete listing. A web page is no empty listing. */
export function parseListing(xml: string): ListingPage {
  const listing = parseRoot(xml, 'ListBucketResult');
  const objects = [child(listing, 'Contents') ?? []].flat().map((entry) => ({
    name: childText(entry, 'Key') ?? '',
    bytes: Number(childText(entry, 'Size') || NaN),
  }));
  const isTruncated = childText(listing, 'IsTruncated') === 'true';
  const next = isTruncated ? (childText(listing, 'NextContinuationToken') ?? '') : undefined;
  const areValid = objects.every(
    ({ name, bytes }) => name !== '' && Number.isSafeInteger(bytes) && bytes >= 0,
  );
  if (listing === undefined || !areValid || next === '')
    throw bucketUnavailable(
      'the response is not a ListObjectsV2 result; check that the endpoint serves the S3 API',
    );
  return { objects, next };
}

/** Returns undefined if `xml` is malformed or truncated, or has another root. */
function parseRoot(xml: string, root: string): unknown {
  // The parser accepts a truncated document.
  if (!xml.includes(`</${root}>`)) return undefined;
  try {
    return child(parser.parse(xml), root);
  } catch {
    return undefined;
  }
}

function child(element: unknown, name: string): unknown {
  return element instanceof Object ? (element as Record<string, unknown>)[name] : undefined;
}

function childText(element: unknown, name: string): string | undefined {
  const text = child(element, name);
  return typeof text === 'string' ? text : undefined;
}
