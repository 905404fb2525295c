import { status, type ServiceError } from '@grpc/grpc-js';
import type { Connect } from '@ringwatch/broker-client';
import { publishConnection, type Metrics } from '@ringwatch/service';
import type { ReportFeed } from '@ringwatch/live';

/** Exports the state of the gateway's subscription, and the errors of its subscription and its queries. */
export class BrokerConnectionMetrics {
  #unavailableCalls = 0;

  /** Returns `connect` with its unavailable calls counted. */
  observe(connect: Connect): Connect {
    return (address, credentials) => {
      const connection = connect(address, credentials);
      return {
        call: (method, request, options, observer) =>
          connection.call(method, request, options, {
            ...observer,
            error: (error) => {
              if ((error as Partial<ServiceError>).code === status.UNAVAILABLE) this.#unavailableCalls++;
              observer.error(error);
            },
          }),
        close: () => connection.close(),
      };
    };
  }

  publish(metrics: Metrics, feed: Pick<ReportFeed, 'status' | 'disconnects'>): void {
    publishConnection(metrics, 'broker', () => ({
      isUp: feed.status.state === 'live',
      errors: feed.disconnects + this.#unavailableCalls,
    }));
  }
}
