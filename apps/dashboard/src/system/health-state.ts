import { signal } from '@preact/signals';
import type { Finding } from '@ringwatch/health';

/** The findings of the health checks. Empty for a viewer who may not read all hosts. */
export const findings = signal<readonly Finding[]>([]);
