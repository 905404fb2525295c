/** A response whose fields `Added` are absent if the server runs an earlier release. */
export type AddedLater<Response, Added extends keyof Response> = Omit<Response, Added> &
  Partial<Pick<Response, Added>>;
