export function listTrustAnchors(connect: (url: string, ca: string) => () => void): Promise<string[]>;
