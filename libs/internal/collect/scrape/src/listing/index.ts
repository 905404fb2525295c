export { TargetDirectory } from './target-directory.ts';
export { TargetListing, type TargetList } from './target-listing.ts';
