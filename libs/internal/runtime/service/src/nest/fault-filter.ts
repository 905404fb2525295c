/**
 * The global exception filter for HTTP and gRPC. It converts an exception to a fault, logs internal errors,
 * and responds through the fault mapping. Controllers therefore throw faults and never catch them.
 *
 * If a client disconnects while sending its body, the resulting read error becomes `cancelled`.
 */
import { Catch, HttpException, type ArgumentsHost, type ExceptionFilter } from '@nestjs/common';
import type { FastifyError, FastifyReply, FastifyRequest } from 'fastify';
import { throwError, type Observable } from 'rxjs';
import { Fault, toFault, type Logger } from '@ringwatch/kernel';
import { faultOfHttpStatus, faultToGrpc, faultToProblem, isInternal } from '../fault-mapping.ts';

/** Reasons for the Fastify error codes whose HTTP status is too unspecific. */
const FASTIFY_REASONS: Readonly<Record<string, string>> = {
  FST_ERR_CTP_INVALID_CONTENT_LENGTH: 'content_length_mismatch',
  FST_ERR_BAD_URL: 'malformed_url',
};

const UNSUPPORTED_MEDIA_TYPE =
  'the Content-Type is missing or unsupported: send application/json, or application/x-ndjson for reports';

@Catch()
export class FaultFilter implements ExceptionFilter {
  readonly #logger: Logger;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  catch(exception: unknown, host: ArgumentsHost): Observable<never> | void {
    const fault = isAbortedRequest(host) ? clientLeft(exception) : faultOf(exception);
    if (fault.code === 'cancelled') this.#logger.debug({ reason: fault.reason }, 'request cancelled');
    if (isInternal(fault.code))
      this.#logger.error(
        { error: exception, transport: host.getType() },
        'request failed with an internal error',
      );
    if (host.getType() === 'rpc') return throwError(() => faultToGrpc(fault));
    const reply = host.switchToHttp().getResponse<FastifyReply>();
    if (reply.sent || reply.raw.headersSent) return;
    const { status, headers, body } = faultToProblem(fault);
    // Serialised here: the adapter would otherwise warn about the content type.
    void reply.status(status).headers(headers).send(JSON.stringify(body));
  }
}

/** Whether the client disconnected before the request was complete. */
function isAbortedRequest(host: ArgumentsHost): boolean {
  if (host.getType() !== 'http') return false;
  const { raw } = host.switchToHttp().getRequest<FastifyRequest>();
  return raw.destroyed && !raw.complete;
}

function clientLeft(cause: unknown): Fault {
  return new Fault('cancelled', 'the client disconnected', { cause, reason: 'client_left' });
}

/** Converts any exception to a fault. Nest and Fastify errors keep the meaning of their status. */
export function faultOf(exception: unknown): Fault {
  if (exception instanceof Fault) return exception;
  if (exception instanceof HttpException) return faultOfHttpException(exception);
  if (exception instanceof SyntaxError && 'statusCode' in exception && exception.statusCode === 400) {
    return new Fault('invalid_argument', exception.message, { cause: exception, reason: 'malformed_json' });
  }
  return toFault(exception);
}

/** Converts a Fastify error, which has a code (`FST_ERR_…`) and a status. */
export function faultOfFastify(error: FastifyError): Fault {
  return withReason(faultOfHttpStatus(error.statusCode ?? 500, error.message, error), error);
}

function faultOfHttpException(exception: HttpException): Fault {
  const fault = faultOfHttpStatus(exception.getStatus(), messageOf(exception), exception);
  return withReason(fault, exception.cause);
}

/** Adds a more specific reason if the original error implies one. */
function withReason(fault: Fault, origin: unknown): Fault {
  const code = typeof origin === 'object' && origin !== null && 'code' in origin ? String(origin.code) : '';
  if (code === 'FST_ERR_CTP_INVALID_MEDIA_TYPE')
    return new Fault(fault.code, UNSUPPORTED_MEDIA_TYPE, { cause: fault.cause, reason: fault.reason });
  const reason = FASTIFY_REASONS[code] ?? (origin instanceof SyntaxError ? 'malformed_json' : undefined);
  return reason === undefined ? fault : new Fault(fault.code, fault.detail, { cause: fault.cause, reason });
}

/** Nest's validation pipes put a list of sentences into the response's `message`. */
function messageOf(exception: HttpException): string {
  const response = exception.getResponse();
  if (typeof response === 'string') return response;
  const message = 'message' in response ? response.message : undefined;
  return Array.isArray(message)
    ? message.join('; ')
    : typeof message === 'string'
      ? message
      : exception.message;
}
