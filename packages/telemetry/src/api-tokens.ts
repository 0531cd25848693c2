// Release 0.1.0 had these here. New code imports them from their own package.
export {
  API_ROLES,
  type ApiRole,
  type ApiToken,
  createApiToken,
  formatTokenList,
  holderOf,
  isApiRole,
  isTokenName,
  parseTokenList,
  readTokensFile,
  roleOfToken,
} from "@quorate/http/api-tokens";
