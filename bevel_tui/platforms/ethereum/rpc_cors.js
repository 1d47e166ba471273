// Appended to rpc_proxy.js if the node requires a token. Any origin is allowed, because a browser never adds a bearer
// token by itself. A preflight has no token, so it is answered here and never reaches the node.
function allowBrowsers(handle) {
  return (request, response) => {
    response.setHeader("Access-Control-Allow-Origin", "*");
    if (request.method !== "OPTIONS" || !request.headers["access-control-request-method"]) {
      return handle(request, response);
    }
    response.writeHead(204, {
      "Access-Control-Allow-Methods": "GET, POST",
      "Access-Control-Allow-Headers": "Authorization, Content-Type, *", // the wildcard does not cover Authorization
      "Access-Control-Max-Age": "7200",
    });
    response.end();
  };
}
