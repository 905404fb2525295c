/**
 * Preloaded into every thread of the ageing trial. When the folder `HEAP_PROBE_FOLDER/PID` exists, each
 * permanent thread collects its garbage, and writes the size of its heap and buffers to a file there.
 */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { threadId } from 'node:worker_threads';

const POLL_MS = 500;
const folder = join(process.env['HEAP_PROBE_FOLDER'] as string, String(process.pid));
const file = join(folder, String(threadId));

function probe(): void {
  if (!existsSync(folder) || existsSync(file)) return;
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  // The second collection frees the buffers that the first has found unreachable.
  collect();
  collect();
  const { used_heap_size: heapBytes, external_memory: bufferBytes } = getHeapStatistics();
  try {
    writeFileSync(file, String(heapBytes + bufferBytes));
  } catch (error) {
    // The measurement has ended meanwhile.
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
  }
}

// The threads for packing and sealing exist only while they have work.
if (!/(pack|block)-worker/.test(process.argv[1] ?? '')) setInterval(probe, POLL_MS).unref();
