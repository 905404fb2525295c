/** A sender and a receiver, with the bytes between them held until a test delivers them. */
import { encodeFrame, type ServerFrame, type WireReport } from '../frame.ts';
import { DatagramReceiver } from './receiver.ts';
import { DatagramSender } from './sender.ts';

export type Update = Extract<ServerFrame, { type: 'update' }>;

export class Link {
  readonly datagrams: Uint8Array[] = [];
  readonly downstream: Uint8Array[] = [];
  readonly upstream: Uint8Array[] = [];
  readonly frames: ServerFrame[] = [];
  readonly clientFrames: string[] = [];
  portCloses = 0;
  nowMs = 0;
  readonly sender = new DatagramSender({
    stream: (bytes) => void this.downstream.push(bytes),
    datagram: (bytes) => void this.datagrams.push(bytes),
    close: () => {
      this.portCloses++;
    },
  });
  readonly receiver = new DatagramReceiver((bytes) => void this.upstream.push(bytes));

  constructor() {
    this.advance(0);
  }

  get reports(): WireReport[] {
    return this.frames.flatMap((frame) => ('reports' in frame ? frame.reports : []));
  }

  send(...frames: ServerFrame[]): void {
    for (const frame of frames) this.sender.send(encodeFrame(frame));
  }

  deliver(datagrams: readonly Uint8Array[] = this.datagrams.splice(0)): void {
    for (const bytes of datagrams) this.frames.push(...this.receiver.receiveDatagram(bytes, this.nowMs));
  }

  /** Delivers both directions of the stream until they are idle. */
  flushStream(): void {
    while (this.upstream.length + this.downstream.length > 0) {
      for (const bytes of this.upstream.splice(0)) this.clientFrames.push(...this.sender.receive(bytes));
      for (const bytes of this.downstream.splice(0))
        this.frames.push(...this.receiver.receiveStream(bytes, this.nowMs));
    }
  }

  advance(ms: number): void {
    this.nowMs += ms;
    this.sender.tick(this.nowMs);
    this.receiver.tick(this.nowMs);
    this.flushStream();
  }
}

export function report(host: string, timestamp: number, series = 1): WireReport {
  return { host, timestamp, schema: 0, values: Array.from({ length: series }, (_, index) => index + 0.25) };
}

export function update(reports: readonly WireReport[], fields: Partial<Update> = {}): Update {
  return { type: 'update', id: 's', serverTimeMs: 1, reports, ...fields };
}
