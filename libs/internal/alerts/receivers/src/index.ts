export { checkReceiversFile, listHints, Receivers } from './open-receivers.ts';
export { inspectReceiversFile, isReceiversFile } from './receivers-file.ts';
