import type { BucketAddress } from './bucket-address.ts';
import type { Bucket } from './bucket.ts';
import { FolderBucket } from './folder-bucket.ts';
import { RemoteBucket } from './remote-bucket.ts';

/** Never throws: with an unusable address, each operation fails instead. */
export function openBucket(address: BucketAddress): Bucket {
  return address.kind === 'folder' ? new FolderBucket(address.path) : new RemoteBucket(address);
}
