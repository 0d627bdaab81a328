# Builds the jar, then copies it into a small runtime image.
FROM eclipse-temurin:25-jdk AS build
WORKDIR /quorate
COPY . .
RUN ./mvnw -q -B -DskipTests package

FROM eclipse-temurin:25-jre-alpine
RUN adduser -D -u 10001 quorate && mkdir /data && chown quorate /data
COPY --from=build /quorate/target/quorate.jar /packed/quorate.jar
RUN java -Djarmode=tools -jar /packed/quorate.jar extract --destination /app && rm -r /packed
# The JVM reads a flags file first, so JDK_JAVA_OPTIONS overrides these defaults.
COPY tools/lib/launcher.sh /app/
RUN . /app/launcher.sh && printf '%s\n' $quorate_container_options | sed 's/^-XX://' >/app/jvm.flags
ENV MALLOC_ARENA_MAX=2
# Listen on all interfaces: a container's ports are reachable only if they are published.
ENV QUORATE_LISTEN=0.0.0.0
USER quorate
# Build the AOT cache from a training run. It speeds up startup.
COPY tools/lib/record-classes /app/
RUN /app/record-classes "$(command -v java)" /app /home/quorate
VOLUME /data
EXPOSE 8080 2181 2281 2379 9641
ENTRYPOINT ["java", "-XX:Flags=/app/jvm.flags", "-Xlog:aot*=off,cds*=off", "-XX:AOTCache=/home/quorate/quorate.aot", "-jar", "/app/quorate.jar"]
