ARG BASE
ARG PROGRAMS
FROM ${PROGRAMS} AS programs
FROM ${BASE}
COPY --from=programs /unpacked/usr/sbin/nginx /usr/sbin/nginx-debian
COPY --from=programs /unpacked/usr/lib/nginx/ /usr/lib/nginx/
COPY nginx.conf /etc/nginx/nginx.conf
COPY nginx.sh /usr/sbin/nginx
ARG NGINX_VERSION
RUN chmod 0755 /usr/sbin/nginx && mkdir -p /var/lib/nginx /var/log/nginx && \
    ln -s /dev/stdout /var/log/nginx/access.log && ln -s /dev/stderr /var/log/nginx/error.log && \
    nginx -v 2>&1 | grep -Fw "$NGINX_VERSION"
EXPOSE 80
STOPSIGNAL SIGQUIT
CMD ["nginx", "-g", "daemon off;"]
