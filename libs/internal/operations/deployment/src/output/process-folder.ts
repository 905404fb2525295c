import { CERTIFICATE_FILES, type CertificateTexts } from '@ringwatch/tls';
import type { App } from '../inventory/inventory.ts';

/** An app, or the backup job. */
export type Program = App | 'backup';

/** Collects the files of `/etc/ringwatch/PROGRAM`, which only that program can read. */
export class ProcessFolder {
  /** By path relative to the machine's folder. */
  readonly files = new Map<string, string | Buffer>();
  /** The folder on the machine. */
  readonly path: string;

  constructor(
    private readonly program: Program,
    certificates: CertificateTexts,
  ) {
    this.path = `/etc/ringwatch/${program}`;
    for (const [kind, name] of Object.entries(CERTIFICATE_FILES))
      this.add(name, certificates[kind as keyof CertificateTexts]);
  }

  /** @returns the file's path on the machine. */
  add(name: string, content: string | Buffer): string {
    this.files.set(`${this.program}/${name}`, content);
    return `${this.path}/${name}`;
  }
}
