/** Checks a bearer token (RFC 6750, RFC 9068), and says exactly why one is refused. */
import { errors, type JWTPayload, type JWTVerifyGetKey, type JWTVerifyOptions, jwtVerify } from 'jose';
import { isProblem } from '../../../core/protocol/problem.ts';
import { status } from '../../../core/protocol/status.ts';
import { type Refusal, refuse } from '../../gateway/service/requests/refusal.ts';
import type { TokenSettings } from './access-file.ts';
import { IssuerUnavailable, reasonOf } from './issuer-keys.ts';
import { type Identity, identityOf } from './token-claims.ts';

/** The clocks of issuer and broker may differ by so much, seconds. */
export const CLOCK_TOLERANCE_S = 30;

/** Returns who a token is about, and when it expires. */
export async function verifyToken(
  token: string,
  settings: TokenSettings,
  keyOf: JWTVerifyGetKey,
  nowMs: number,
): Promise<(Identity & { readonly expiresMs: number }) | Refusal> {
  const { issuer, audience } = settings;
  const checks = {
    issuer,
    audience: [...audience],
    currentDate: new Date(nowMs),
    clockTolerance: CLOCK_TOLERANCE_S,
    requiredClaims: ['exp'],
  };
  try {
    const claims = await claimsOf(token, keyOf, checks);
    const identity = identityOf(claims, settings);
    return isProblem(identity) ? notValid(identity.problem) : { ...identity, expiresMs: (claims.exp ?? 0) * 1000 };
  } catch (error) {
    if (!(error instanceof IssuerUnavailable)) return notValid(causeOf(error, settings));
    // Not UNAUTHENTICATED: clients would discard the token, which may well be valid.
    return refuse(status.UNAVAILABLE, `tokens cannot be checked, because the issuer ${issuer} does not give its keys: ${error.message}`);
  }
}

/** A token need not name its key. All that fit are tried then. */
async function claimsOf(token: string, keyOf: JWTVerifyGetKey, checks: JWTVerifyOptions): Promise<JWTPayload> {
  try {
    return (await jwtVerify(token, keyOf, checks)).payload;
  } catch (error) {
    if (!(error instanceof errors.JWKSMultipleMatchingKeys)) throw error;
    for await (const key of error) {
      try {
        return (await jwtVerify(token, key, checks)).payload;
      } catch (other) {
        if (!(other instanceof errors.JWSSignatureVerificationFailed)) throw other;
      }
    }
    throw new errors.JWSSignatureVerificationFailed();
  }
}

function notValid(cause: string): Refusal {
  return refuse(status.UNAUTHENTICATED, `the token is not valid: ${cause}`);
}

function causeOf(error: unknown, { issuer, audience }: TokenSettings): string {
  if (error instanceof errors.JWSInvalid)
    return 'it is not a signed JWT. Some issuers give an opaque token unless the client asks for an audience';
  if (!(error instanceof errors.JWTClaimValidationFailed)) return reasonOf(error);
  // The signature has been verified at this point, so the claims come from the issuer and may be quoted.
  const { aud, iss } = error.payload;
  if (error.claim === 'iss')
    return `its "iss" claim is '${iss ?? ''}', and 'issuer' of --access is '${issuer}': they must be the same text`;
  if (error.claim !== 'aud') return error.message;
  const found = aud === undefined ? 'is missing' : `has ${[aud].flat().join(', ')}`;
  return `its "aud" claim ${found}, and the broker wants ${audience.join(' or ')}. In Keycloak, give the client an audience mapper`;
}
