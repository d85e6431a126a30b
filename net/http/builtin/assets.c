/* Serves the dashboard's files and the CA certificate. */
#include "net/http/builtin/builtin.h"
#include "net/http/builtin/site.h"

static const char *content_type(const char *path)
{
	static const struct {
		const char *extension, *type;
	} types[] = {
		{".html", "text/html; charset=utf-8"},
		{".js", "text/javascript; charset=utf-8"},
		{".css", "text/css; charset=utf-8"},
		{".svg", "image/svg+xml"},
	};
	const char *extension = strrchr(path, '.');

	for (size_t i = 0; extension && i < sizeof types / sizeof types[0]; i++)
		if (strcmp(extension, types[i].extension) == 0)
			return types[i].type;
	return "application/octet-stream";
}

static const struct asset *find_asset(const struct asset *assets, const char *path)
{
	static const char prefix[] = "/assets/";

	if (strcmp(path, "/") == 0)
		path = "index.html";
	else if (strncmp(path, prefix, strlen(prefix)) == 0)
		path += strlen(prefix);
	for (; assets->path; assets++)
		if (strcmp(assets->path, path) == 0)
			return assets;
	return NULL;
}

void builtin_asset(struct exchange *x)
{
	const struct asset *asset = find_asset(x->site->assets, x->path);
	const char *cached = exchange_header(x, "If-None-Match");

	if (!asset) {
		exchange_fail(x, 404, "not_found", "no such file");
		return;
	}
	exchange_add_header(x, "ETag", asset->etag);
	/* With 304, the server sends the content's length but not the content. */
	exchange_respond(x, cached && strstr(cached, asset->etag) ? 304 : 200,
			 content_type(asset->path), asset->content);
}

void builtin_ca(struct exchange *x)
{
	if (x->site->ca_pem[0])
		exchange_respond(x, 200, "application/x-pem-file", bytes_str(x->site->ca_pem));
	else
		exchange_fail(x, 404, "not_found",
			      "this scheduler uses a certificate from another CA");
}
