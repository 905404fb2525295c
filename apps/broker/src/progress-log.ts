import type { Logger } from '@ringwatch/kernel';

const PROGRESS_EVERY_MS = 2_000;

/** Logs periodically while a long startup step runs. The launcher extends its timeout on each such line. */
export async function withProgress<T>(
  { logger }: { readonly logger: Logger },
  step: () => Promise<T>,
): Promise<T> {
  const startedMs = performance.now();
  const log = (): void =>
    logger.info({ forMs: Math.round(performance.now() - startedMs) }, 'reading the log');
  const timer = setInterval(log, PROGRESS_EVERY_MS);
  try {
    return await step();
  } finally {
    clearInterval(timer);
  }
}
