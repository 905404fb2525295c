/**
 * True for the socket errors that the exit of the remote process causes. Nest's TCP transport would log them
 * as errors of this process, although the failed request or the missing heartbeat already reports the loss.
 */
export function isPeerReset(error: unknown): boolean {
  const code = (error as NodeJS.ErrnoException | undefined)?.code;
  return code === 'ECONNRESET' || code === 'EPIPE';
}
