/** Uploads an object one part at a time. An object of one part takes a single request. */
import { bucketFull, isUnreachable } from '../bucket-fault.ts';
import type { ObjectContent } from '../bucket.ts';
import { splitContent } from '../split-content.ts';
import type { S3Client, S3Request } from './s3-client.ts';
import { responseFault } from './s3-response.ts';
import { elementText, escapeXml } from './s3-xml.ts';

/** S3 requires at least 5 MiB, and allows at most 10,000 parts. */
export const PART_BYTES = 8 * 1024 * 1024;
const PARTS_MAX = 10_000;
/** The server assembles the object during the last request. */
const COMPLETE_TIMEOUT_MS = 120_000;
const ABORT_TIMEOUT_MS = 2_000;

export async function upload(client: S3Client, key: string, content: ObjectContent): Promise<void> {
  let uploadId: string | undefined;
  const etags: string[] = [];
  try {
    for await (const { bytes: body, isLast } of splitContent(content, PART_BYTES)) {
      if (isLast && uploadId === undefined) {
        await putBytes(client, { key, body });
        return;
      }
      if (etags.length === PARTS_MAX)
        throw bucketFull(`the object exceeds ${PARTS_MAX * PART_BYTES} bytes; use more partitions`);
      uploadId ??= await beginUpload(client, key);
      const query = { partNumber: String(etags.length + 1), uploadId };
      etags.push(await putBytes(client, { key, query, body }));
      if (isLast) await completeUpload(client, key, uploadId, etags);
    }
  } catch (error) {
    if (uploadId === undefined) throw error;
    const timeout = isUnreachable(error) && { timeoutMs: ABORT_TIMEOUT_MS };
    await client.send({ method: 'DELETE', key, query: { uploadId }, ...timeout }).catch(() => undefined);
    throw error;
  }
}

/** Returns the ETag. A response without one is not from S3, whatever its status. */
async function putBytes(client: S3Client, request: Omit<S3Request, 'method'>): Promise<string> {
  const response = await client.send({ ...request, method: 'PUT' });
  const { etag } = response.headers;
  if (response.status !== 200 || etag === undefined) throw responseFault(response);
  return etag;
}

async function beginUpload(client: S3Client, key: string): Promise<string> {
  const response = await client.send({ method: 'POST', key, query: { uploads: '' } });
  const uploadId = elementText(response.body.toString(), 'InitiateMultipartUploadResult', 'UploadId');
  if (response.status !== 200 || uploadId === undefined) throw responseFault(response);
  return uploadId;
}

/** S3 may report a failure of this request in the body of a 200 response. */
async function completeUpload(
  client: S3Client,
  key: string,
  uploadId: string,
  etags: readonly string[],
): Promise<void> {
  const parts = etags.map(
    (etag, i) => `<Part><PartNumber>${i + 1}</PartNumber><ETag>${escapeXml(etag)}</ETag></Part>`,
  );
  const body = Buffer.from(`<CompleteMultipartUpload>${parts.join('')}</CompleteMultipartUpload>`);
  const response = await client.send({
    method: 'POST',
    key,
    query: { uploadId },
    body,
    timeoutMs: COMPLETE_TIMEOUT_MS,
  });
  if (response.status !== 200 || !response.body.includes('</CompleteMultipartUploadResult>'))
    throw responseFault(response);
}
