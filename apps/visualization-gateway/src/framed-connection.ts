/** Sends the rpc `Query` over the framed transport where a broker serves it. Other calls use gRPC. */
import { connect as connectTcp, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import type { Connect } from '@ringwatch/broker-client';
import { QUERY_METHOD } from '@ringwatch/contracts/internal/query-method';
import { parseHostPort, type HostPort } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { FramedClient } from '@ringwatch/service/nest';
import { clientOptions, type Certificates } from '@ringwatch/tls';

export function preferFramed(connectGrpc: Connect, certificates: Certificates | undefined): Connect {
  return (address, credentials) => {
    const grpc = connectGrpc(address, credentials);
    const target = parseHostPort(address);
    if (target === undefined) return grpc;
    const framed = new FramedClient(() => dial(target, certificates), systemClock);
    return {
      call: (method, request, options, observer) => {
        if (method === 'query' && framed.isReady) {
          const subscription = framed.send(QUERY_METHOD, request, options).subscribe(observer);
          return () => subscription.unsubscribe();
        }
        if (method === 'query') void framed.connect();
        return grpc.call(method, request, options, observer);
      },
      close: () => {
        framed.close();
        grpc.close();
      },
    };
  };
}

function dial({ host, port }: HostPort, certificates: Certificates | undefined): Socket {
  if (certificates === undefined) return connectTcp({ host, port });
  return connectTls({ host, port, ...clientOptions(certificates, { roles: ['broker'] }) });
}
