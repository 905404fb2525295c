/**
 * Provides `server.shouldUpgradeCallback` on versions of Node that lack it. Those versions hand every request
 * with an `Upgrade` header to the WebSocket listener, including the `h2c` offer of `curl --http2`.
 */
import { IncomingMessage, Server, type ServerOptions } from 'node:http';

interface FilteringServer {
  readonly shouldUpgradeCallback?: (request: IncomingMessage) => boolean;
}

/** Node sets `upgrade` while it parses the headers, and then reads it to choose the event. */
class FilteredRequest extends IncomingMessage {
  /** The base constructor sets this field, so it must have no initializer. */
  declare private offersUpgrade: boolean | null;

  get upgrade(): boolean {
    if (this.offersUpgrade !== true) return false;
    if (this.method === 'CONNECT') return true;
    const server = Reflect.get(this.socket, 'server') as FilteringServer;
    return server.shouldUpgradeCallback?.(this) ?? true;
  }

  set upgrade(isOffered: boolean | null) {
    this.offersUpgrade = isOffered;
  }
}

export function upgradeFilterOptions(): Pick<ServerOptions, 'IncomingMessage'> {
  return 'shouldUpgradeCallback' in new Server() ? {} : { IncomingMessage: FilteredRequest };
}
