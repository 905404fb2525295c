import { signal } from '@preact/signals';
import { getViewer, type Viewer } from './rest.ts';

const TIMEOUT_MS = 4_000;

/** The authenticated client and its rights. It has no rights until the gateway has responded. */
export const viewer = signal<Viewer>({ client: null, rights: [] });

/** Reloads the viewer's rights, because the gateway or its rules may have changed. */
export function refreshViewer(): void {
  getViewer(AbortSignal.timeout(TIMEOUT_MS)).then(
    (current) => (viewer.value = current),
    () => undefined, // Keep the previous value.
  );
}
