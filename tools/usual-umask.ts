/** A Vitest setup file. A spec that starts an app narrows the umask of a worker that later specs share. */
const USUAL_UMASK = 0o022;

process.umask(USUAL_UMASK);
