/**
 * Logs responses that cannot be encoded. grpc-js ends such a call with INTERNAL, and neither the handler nor
 * the fault filter sees the error.
 */
import { mapMethods, type PackageDefinition } from './decode-strictly.ts';

export function logEncodingErrors(
  definition: PackageDefinition,
  log: (error: Error) => void,
): PackageDefinition {
  return mapMethods(definition, (method) => ({
    ...method,
    responseSerialize: (message) => {
      try {
        return method.responseSerialize(message);
      } catch (error) {
        log(new Error(`cannot encode a response of ${method.path}`, { cause: error }));
        throw error;
      }
    },
  }));
}
