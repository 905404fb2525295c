import type { Bucket, BucketAddress } from './bucket.ts';
import { FolderBucket } from './folder-bucket.ts';

export function openBucket({ path }: BucketAddress): Bucket {
  return new FolderBucket(path);
}
