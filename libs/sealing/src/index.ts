export { overlap } from './block-transfer.ts';
export { BLOCKS_FOLDER, SealedStore } from './sealed-store.ts';
